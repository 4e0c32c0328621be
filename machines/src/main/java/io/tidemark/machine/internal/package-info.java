/** Connects the API of machines with their runtime. Not for applications. */
package io.tidemark.machine.internal;
