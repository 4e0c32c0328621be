/**
 * Counts what the storage does. The interface that applications implement is in {@code storage},
 * and the module {@code management} exports the counts. Start with {@code StorageCounters}.
 */
package io.tidemark.internal.journal.metrics;
