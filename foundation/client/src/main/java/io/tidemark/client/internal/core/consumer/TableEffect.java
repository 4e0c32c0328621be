package io.tidemark.client.internal.core.consumer;

import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An action that {@link TableCore} asks its actor to perform: reading from the topic, or publishing
 * the keys' latest values to the application.
 */
public sealed interface TableEffect<K, V> {
  /** Requests the topic's metadata. */
  record RequestMetadata<K, V>() implements TableEffect<K, V> {}

  /**
   * Reads the partition from its start. The topic ID prevents reading a new topic of the same name.
   */
  record Read<K, V>(UUID topicId, int partition) implements TableEffect<K, V> {}

  /** Finds the last stable offset of each partition that is being read. */
  record FindEndOffsets<K, V>() implements TableEffect<K, V> {}

  /** Stops all reads, and discards their late responses. */
  record StopReading<K, V>(String reason) implements TableEffect<K, V> {}

  /** Replaces the table's whole contents with these values. */
  record Loaded<K, V>(Map<K, V> values) implements TableEffect<K, V> {}

  /**
   * Publishes changes to the application.
   *
   * @param values the new value of each changed key, which is null if the key was deleted
   */
  record Changed<K, V>(Map<K, @Nullable V> values) implements TableEffect<K, V> {}

  /** Completes the catch-up requests up to this sequence number. */
  record CaughtUp<K, V>(long sequenceNumber) implements TableEffect<K, V> {}

  /** Fails the table, because its topic was never found. */
  record NoSuchTopic<K, V>() implements TableEffect<K, V> {}
}
