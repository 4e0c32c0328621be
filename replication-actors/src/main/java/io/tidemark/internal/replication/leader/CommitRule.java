package io.tidemark.internal.replication.leader;

import java.util.Map;

/**
 * Tells a leader which records are committed, given how far each replica has stored the log. A
 * partition needs all in-sync replicas to have a record, whereas the controller quorum needs a
 * majority of its voters. This interface lets both share the rest of the replication code.
 */
public interface CommitRule {
  /** The result of {@link #committedOffset} while no further records can be committed. */
  long NONE = -1;

  /**
   * Returns the offset below which all records are committed according to the followers'
   * acknowledgements, or {@link #NONE}. It can be lower than the leader's high watermark, which
   * never decreases.
   *
   * @param endOffset the leader's durable log end offset
   */
  long committedOffset(long endOffset, Map<Integer, FollowerProgress> followers, long nowNanos);
}
