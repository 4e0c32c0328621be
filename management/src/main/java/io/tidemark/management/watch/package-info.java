/**
 * Collects the reports of all nodes, for the metrics and the dashboard. The rules that judge them
 * are in {@code management.status}. Start with {@code ClusterWatch}.
 */
package io.tidemark.management.watch;
