package io.tidemark.management.status;

import io.tidemark.protocol.PartitionId;
import io.tidemark.replica.ReplicaStatus;
import java.util.HashMap;
import java.util.Map;

/**
 * This node's latest information from a node, which may be itself.
 *
 * @param report null unless the node has answered
 * @param replicas those of the report, by partition
 * @param clockAheadMs its clock minus this node's
 */
public record Peer(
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

  public static Peer without(Contact contact) {
    return new Peer(contact, null, Map.of(), 0);
  }

  public static Peer of(NodeReport report, long clockAheadMs) {
    Map<PartitionId, ReplicaStatus> replicas = new HashMap<>();
    report.broker().replicas().forEach(it -> replicas.put(it.partition(), it));
    return new Peer(Contact.ANSWERED, report, replicas, clockAheadMs);
  }
}
