package io.tidemark.common;

import java.util.List;
import java.util.UUID;

/** An immutable snapshot of the controller quorum, as its leader sees it. */
public interface QuorumInfo {
  /** Returns the broker ID of the quorum's leader, which is the active controller. */
  int leaderId();

  /** Returns the epoch in which the leader was elected. */
  int leaderEpoch();

  /** Returns the offset that follows the last committed record of the metadata log. */
  long highWatermark();

  /** Returns the members that vote in elections and count towards a majority. */
  List<Replica> voters();

  /** Returns the brokers that replicate the metadata log without voting. */
  List<Replica> observers();

  /**
   * The replication progress of one copy of the metadata log. The offset and both times are -1
   * until the replica has fetched from the current leader.
   */
  interface Replica {
    /** Returns the ID of the broker that has this replica. */
    int brokerId();

    /**
     * Returns the ID of the broker's data directory, which changes when the directory is replaced.
     */
    UUID directoryId();

    /** Returns the offset that follows the replica's last record. */
    long endOffset();

    /** Returns the milliseconds since the replica's last fetch. */
    long sinceFetchMs();

    /** Returns the milliseconds since the replica last had all of the leader's records. */
    long sinceCaughtUpMs();
  }
}
