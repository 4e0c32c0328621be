/**
 * Computes the agreed time, which is the median of the nodes' wall clocks. Use it for every
 * irreversible step that depends on the time, such as deleting expired records, so that one wrong
 * clock cannot destroy data.
 *
 * <p>Each node sends its clock reading in its heartbeats. The active controller responds with the
 * median ({@code ClockMedianTracker}), and the node follows that value ({@code AgreedClock}).
 * {@code ClockJumpGuard} protects a node that has no other clock to compare with. Other packages
 * read the result from {@code actor.ClusterClock}.
 */
package io.tidemark.internal.clock;
