package io.tidemark.client;

/** What an actor learns about the partition that it consumes with {@link ActorConsumer}. */
public sealed interface PartitionEvent<K, V> {

  /**
   * The partition's next record. No further event arrives until you call {@link #requestNext}.
   *
   * @param record the record, whose {@link ConsumerRecord#nextPosition} says where to resume
   * @param onRequest what {@link #requestNext} runs, which your own tests can supply
   */
  record Received<K, V>(ConsumerRecord<K, V> record, Runnable onRequest)
      implements PartitionEvent<K, V> {
    /**
     * Asks for the next event. Call it when the actor is ready for more, which may be later and on
     * another thread. Calling it again has no effect.
     */
    public void requestNext() {
      onRequest.run();
    }
  }

  /**
   * The actor has received all records that were committed when it began to consume, so its state
   * is now current. This event arrives once, and once more after {@link PositionLost#resumeFrom}.
   */
  record CaughtUp<K, V>() implements PartitionEvent<K, V> {}

  /**
   * The records that follow the actor's position are not in the log. The actor fails unless it
   * calls {@link #resumeFrom} while it handles this event, so no record is ever skipped in silence.
   *
   * @param reason what has happened to the log
   * @param onResume what {@link #resumeFrom} runs, which your own tests can supply
   */
  record PositionLost<K, V>(Reason reason, java.util.function.Consumer<StartPosition> onResume)
      implements PartitionEvent<K, V> {
    /** Continues at another position, such as {@link StartPosition.Earliest}. */
    public void resumeFrom(StartPosition position) {
      onResume.accept(position);
    }
  }

  /** Why an actor has lost its position. */
  enum Reason {
    /** The topic was deleted and created again, so the actor's state describes the old topic. */
    TOPIC_RECREATED,
    /**
     * The log no longer has some of the records that the actor has received, because of an unclean
     * leader election or a restore from a backup.
     */
    LOG_DIVERGED,
    /** Retention or an operator has deleted records that the actor has not received. */
    RECORDS_DELETED
  }
}
