package io.tidemark.common;

/** When the leader answers a write. */
public enum Acks {
  /** When the leader has received it. It may be lost without an error. */
  NONE,
  /**
   * When it is in the leader's log. It is lost if the leader fails before others have copied it.
   */
  LEADER,
  /** When the high watermark has passed it. It survives as long as one in-sync replica survives. */
  ALL
}
