/** Gives each thread of a node the agreed time. */
package io.tidemark.internal.clock.actor;
