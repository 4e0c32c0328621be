package io.tidemark.common;

/** Determines when a write is acknowledged, trading latency against durability. */
public enum Acks {
  /**
   * Acknowledge when the leader has received the record, which may then be lost without an error.
   */
  NONE,
  /**
   * Acknowledge when the record is in the leader's log. It is lost if the leader fails before the
   * followers have copied it.
   */
  LEADER,
  /**
   * Acknowledge when all in-sync replicas have the record. It survives as long as one of these
   * replicas survives.
   */
  ALL
}
