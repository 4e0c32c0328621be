/** The pure cores of producers and readers. They are not part of the public API. */
package io.tidemark.client.core;
