package io.tidemark.client;

/**
 * Reports a change in a consumer's partitions or read position. Register a listener with {@link
 * ConsumerSettings#withListener}.
 */
public sealed interface ConsumerEvent {

  /** Returns the partition that the event concerns. */
  TopicPartition partition();

  /**
   * The consumer is about to start reading a partition.
   *
   * @param partition the assigned partition
   */
  record Assigned(TopicPartition partition) implements ConsumerEvent {}

  /**
   * The consumer has stopped reading a partition, which moves to another member once the emitted
   * records are committed.
   *
   * @param partition the revoked partition
   */
  record Revoked(TopicPartition partition) implements ConsumerEvent {}

  /**
   * The group has taken a partition away because the consumer's session timed out. Another member
   * may already be reading it.
   *
   * @param partition the lost partition
   */
  record Lost(TopicPartition partition) implements ConsumerEvent {}

  /**
   * The next offset to read is not in the log, for example because retention has deleted it.
   *
   * @param partition the affected partition
   * @param requested the missing offset
   * @param next the offset at which reading continues
   */
  record OutOfRange(TopicPartition partition, long requested, long next) implements ConsumerEvent {}

  /**
   * An unclean leader election has removed records that the consumer had already read (KIP-320).
   *
   * @param partition the affected partition
   * @param requested the offset that would have been read next
   * @param next the offset at which the logs diverge, where reading continues
   */
  record Truncated(TopicPartition partition, long requested, long next) implements ConsumerEvent {}
}
