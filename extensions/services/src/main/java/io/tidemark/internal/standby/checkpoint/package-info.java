/**
 * Manages the checkpoints of state machine and journal partitions. A checkpoint is a saved copy of
 * the in-memory indexes that a replica has built from its log, so that a restart need not replay
 * the whole log. {@code CheckpointScheduler} decides when to write a checkpoint, and {@code
 * CheckpointLoader} checks at startup that it still matches the log.
 */
package io.tidemark.internal.standby.checkpoint;
