/**
 * The counters of an actor system's producers and consumers, which the management module exports as
 * metrics. Start with {@code ClientMetrics}.
 */
package io.tidemark.client.internal.metrics;
