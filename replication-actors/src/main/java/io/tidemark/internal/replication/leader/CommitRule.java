package io.tidemark.internal.replication.leader;

import java.util.Map;

/**
 * Decides when a record is committed. A partition needs all in-sync replicas, and the controller
 * quorum a majority.
 */
public interface CommitRule {
  /** The committed offset is currently unknown. */
  long NONE = -1;

  /**
   * All records below this offset are committed, according to the followers' acknowledgements; or
   * {@link #NONE}. It can be lower than the leader's high watermark, which never decreases.
   *
   * @param endOffset the leader's durable log end offset
   */
  long committed(long endOffset, Map<Integer, FollowerProgress> followers, long nowNanos);
}
