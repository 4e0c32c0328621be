package io.tidemark.management.internal.status;

import io.tidemark.internal.partition.ReplicaStatus;
import io.tidemark.internal.protocol.PartitionId;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of asking one node for its status report: either the report, or the reason why there
 * is none. The status uses it to distinguish a node that has exited from one that is unreachable or
 * has not responded yet.
 *
 * @param report null unless the node has responded
 * @param replicas the report's replicas, indexed by partition
 * @param clockAheadMs how far that node's clock is ahead of the local clock, or 0 if they differ by
 *     less than three seconds
 */
public record NodeObservation(
    Contact contact,
    @Nullable NodeReport report,
    Map<PartitionId, ReplicaStatus> replicas,
    long clockAheadMs) {
  /** The result of the last requests for a report. */
  public enum Contact {
    RESPONDED,
    /** The first request to the node's current process has not completed yet. */
    PENDING,
    /** The last request failed or timed out. */
    UNRESPONSIVE,
    /** The node's process is known to have exited. */
    EXITED
  }

  public static NodeObservation withoutReport(Contact contact) {
    return new NodeObservation(contact, /* report= */ null, Map.of(), /* clockAheadMs= */ 0);
  }

  public static NodeObservation of(NodeReport report, long clockAheadMs) {
    Map<PartitionId, ReplicaStatus> replicas = new HashMap<>();
    report.broker().replicas().forEach(it -> replicas.put(it.partition(), it));
    return new NodeObservation(Contact.RESPONDED, report, replicas, clockAheadMs);
  }
}
