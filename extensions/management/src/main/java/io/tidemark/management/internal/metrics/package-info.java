/**
 * The Micrometer meters that {@code TidemarkMetrics} registers, with one class for each subject.
 * {@code docs/monitoring.md} lists their names. {@code StorageMeters} is a short example to start
 * with.
 */
package io.tidemark.management.internal.metrics;
