/**
 * Histograms of durations, which the storage and the broker record. The module {@code management}
 * exports them. Start with {@code LatencyRecorder}.
 */
package io.tidemark.internal.metrics;
