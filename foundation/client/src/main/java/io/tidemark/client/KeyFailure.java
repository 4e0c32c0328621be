package io.tidemark.client;

/** Takes the place of a value in a {@link Table} while reads of its key must fail. */
sealed interface KeyFailure permits UnreadableRecord, KeyFailure.MissedByTombstone {
  /** Says what is wrong with the key, and how to go on. */
  String describe(String topic);

  IllegalStateException toReadFailure(String topic);

  /**
   * The position of a record that compaction keeps although its key is deleted, because the
   * tombstone has other bytes for that key.
   */
  record MissedByTombstone(int partition, long offset) implements KeyFailure {
    @Override
    public String describe(String topic) {
      return ("the table of topic '%s' has read a tombstone that misses the record at offset %s of partition %s: their keys are equal,"
              + " but have different bytes, for example because the key's class has changed. The value would return when the"
              + " tombstone expires. Write a tombstone with the bytes of that record's key, or write the key again")
          .formatted(topic, offset, partition);
    }

    @Override
    public IllegalStateException toReadFailure(String topic) {
      return new IllegalStateException(describe(topic));
    }
  }
}
