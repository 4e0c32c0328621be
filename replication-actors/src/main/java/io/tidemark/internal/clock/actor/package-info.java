/**
 * The actor system extension through which any thread of a node reads the agreed time, that is, the
 * median of the nodes' wall clocks.
 */
package io.tidemark.internal.clock.actor;
