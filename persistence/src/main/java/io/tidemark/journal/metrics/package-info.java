/**
 * Statistics about the storage for the application. The module {@code management} exports them.
 * Start with {@code StorageMetrics}.
 */
package io.tidemark.journal.metrics;
