package io.tidemark.management.internal.status;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replica.ReplicaStatus;
import java.util.HashMap;
import java.util.Map;

/**
 * This node's latest information from a node, which may be itself.
 *
 * @param report null unless the node has answered
 * @param replicas those of the report, by partition
 * @param clockAheadMs its clock minus this node's
 */
public record NodeObservation(
    Contact contact,
    NodeReport report,
    Map<PartitionId, ReplicaStatus> replicas,
    long clockAheadMs) {
  /** The result of the last requests for a report. */
  public enum Contact {
    ANSWERED,
    AWAITED,
    SILENT,
    /** Its process was seen to end. */
    ENDED
  }

  public static NodeObservation without(Contact contact) {
    return new NodeObservation(contact, null, Map.of(), 0);
  }

  public static NodeObservation of(NodeReport report, long clockAheadMs) {
    Map<PartitionId, ReplicaStatus> replicas = new HashMap<>();
    report.broker().replicas().forEach(it -> replicas.put(it.partition(), it));
    return new NodeObservation(Contact.ANSWERED, report, replicas, clockAheadMs);
  }
}
