/**
 * Lets applications observe the storage on a node's own disk.
 *
 * <p>{@link TidemarkStorage} reports statistics about writes, flushes and recovery.
 */
@NullMarked
package io.tidemark.storage;

import org.jspecify.annotations.NullMarked;
