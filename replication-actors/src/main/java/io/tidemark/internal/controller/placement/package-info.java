/**
 * Chooses the nodes for each partition's replicas, so that load is spread over nodes and racks.
 * {@code ReplicaPlacement} places new partitions. {@code ReassignmentPlanner} plans the moves of
 * existing replicas from the metadata alone, so a new controller can continue the plan.
 */
package io.tidemark.internal.controller.placement;
