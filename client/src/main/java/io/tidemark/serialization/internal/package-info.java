/** The parts of serialization that other modules share. Not for applications. */
package io.tidemark.serialization.internal;
