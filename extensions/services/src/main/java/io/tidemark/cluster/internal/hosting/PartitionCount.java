package io.tidemark.cluster.internal.hosting;

/**
 * The number of partitions that a state machine type or a replicated journal asks for. The number
 * decides which partition stores a key, so it cannot change once the topic exists. A default can
 * change between releases, however, and must then not lock an application out of its data.
 *
 * <p>Invariant: a default only creates a topic. Keys are always routed by the topic's own number.
 */
public sealed interface PartitionCount {
  /** A number that the application has named, and which an existing topic must have. */
  record Named(int forNewTopic) implements PartitionCount {}

  /** The number of an application that has named none, and so accepts that of any topic. */
  record Default(int forNewTopic) implements PartitionCount {}

  /** Returns the number of partitions with which a missing topic is created. */
  int forNewTopic();

  /** Returns whether the application may use a topic that has this number of partitions. */
  default boolean accepts(int storedPartitions) {
    return switch (this) {
      case Named named -> named.forNewTopic() == storedPartitions;
      case Default _ -> true;
    };
  }
}
