package io.tidemark.client;

/** Events of a consumer; see {@link ConsumerSettings#withListener}. */
public sealed interface ConsumerEvent {

  TopicPartition partition();

  /** The consumer starts reading this partition. */
  record Assigned(TopicPartition partition) implements ConsumerEvent {}

  /**
   * The consumer has stopped reading this partition. The partition moves to another member after
   * its records are committed.
   */
  record Revoked(TopicPartition partition) implements ConsumerEvent {}

  /** The group removed this partition because the member sent no heartbeat for too long. */
  record Lost(TopicPartition partition) implements ConsumerEvent {}

  /**
   * The log does not have the next offset to read, or no longer has it.
   *
   * @param requested the missing offset
   * @param next the offset where reading continues
   */
  record OutOfRange(TopicPartition partition, long requested, long next) implements ConsumerEvent {}

  /**
   * An unclean leader election removed records that had been read (KIP-320).
   *
   * @param requested the offset to be read next
   * @param next the offset where reading continues: the first one with a different record
   */
  record Truncated(TopicPartition partition, long requested, long next) implements ConsumerEvent {}
}
