package io.tidemark.internal.broker.access;

import io.tidemark.internal.log.Voter;
import io.tidemark.internal.replica.ReplicaStatus;
import java.util.List;

/**
 * The state of a broker, for monitoring.
 *
 * @param controller the active controller as far as the broker knows; −1 for none
 * @param voters empty until the broker has read metadata
 * @param replicas all that are assigned to the broker
 * @param notices its last log lines about itself and its replicas, oldest first
 * @param truncatedRecords how many records its replicas have discarded since the node started
 * @param maxFollowerLagMs the longest lag of a follower in the partitions that it leads
 */
public record BrokerStatus(
    int controller,
    List<Voter> voters,
    List<ReplicaStatus> replicas,
    List<Notice> notices,
    long truncatedRecords,
    long maxFollowerLagMs) {
  /** A log line, with its time in milliseconds since the epoch. */
  public record Notice(long timeMs, boolean error, String message) {}
}
