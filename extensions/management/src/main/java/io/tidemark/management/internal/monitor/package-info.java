/**
 * Gathers the status of the whole cluster on each node, for the dashboard, the command line and the
 * metrics.
 *
 * <p>{@code NodeReporter} describes the local node, {@code NodeReportServer} offers that report to
 * other nodes, and {@code NodeReportCollector} fetches theirs. These steps have short timeouts,
 * because the status matters most when nodes or disks do not respond. Start with {@code
 * ClusterMonitor}, which passes the result to the rules in {@code status.diagnosis}.
 */
package io.tidemark.management.internal.monitor;
