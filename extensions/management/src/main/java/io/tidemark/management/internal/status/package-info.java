/**
 * The state of a cluster as one node sees it: the nodes' reports, the lag of consumer groups,
 * recent events, and the rows of the dashboard's tables. These classes do no I/O; {@code
 * management.internal.monitor} collects their input. Start with {@code ClusterView}.
 */
package io.tidemark.management.internal.status;
