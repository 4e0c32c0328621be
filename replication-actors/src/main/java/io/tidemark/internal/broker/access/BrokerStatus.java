package io.tidemark.internal.broker.access;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.partition.ReplicaStatus;
import java.util.List;

/**
 * The state of a broker, for monitoring.
 *
 * @param controller the node ID of the active controller as far as this broker knows, or −1 for
 *     none
 * @param voters the voters of the controller quorum; empty until the broker has read the metadata
 * @param replicas the status of each partition replica that is assigned to the broker
 * @param notices the latest lines that the broker has logged about itself and its replicas, oldest
 *     first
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
