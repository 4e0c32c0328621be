/**
 * Counts the local journal's commits, flushes and recoveries in {@code StorageCounters}. The module
 * {@code management} exports the counts, and applications can listen through {@code
 * io.tidemark.common.StorageMetrics}.
 */
package io.tidemark.internal.storage.metrics;
