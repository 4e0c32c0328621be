/**
 * Lets applications observe the storage on a node's own disk.
 *
 * <p>{@link TidemarkStorage} reports statistics about writes, flushes and recovery. {@link
 * SegmentReadJournal} queries the events of persistent actors that use the local journal, which is
 * not replicated.
 */
@NullMarked
package io.tidemark.storage;

import org.jspecify.annotations.NullMarked;
