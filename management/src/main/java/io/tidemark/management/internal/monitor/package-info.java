/**
 * Collects the reports of all nodes, for the metrics and the dashboard. The rules that find
 * problems in these reports are in {@code management.internal.status.diagnosis}. Start with {@code
 * ClusterMonitor}.
 */
package io.tidemark.management.internal.monitor;
