/** Decides when a replica saves the indexes of its state, and whether a restart may use them. */
package io.tidemark.internal.standby.checkpoint;
