package io.tidemark.internal.kafka.partition;

import java.util.Comparator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.jspecify.annotations.Nullable;

/**
 * What a fetch session remembers about one partition between requests: where the consumer reads,
 * and which offsets it was last told. Only the session's current request uses this class.
 */
final class SessionPartition {
  /** The estimated heap for a partition, with its entries in the session and its wait. */
  private static final int HEAP_BYTES = 512;

  /**
   * Names a partition as the client does. Keys are comparable, so that a hash table stays fast even
   * if a client makes their hash codes collide.
   *
   * @param topic the topic's name, or empty if the client uses topic IDs
   * @param topicId the topic's ID, or zero if the client uses names
   */
  record Key(String topic, Uuid topicId, int partition) implements Comparable<Key> {
    private static final Comparator<Key> ORDER =
        Comparator.comparing(Key::topic)
            .thenComparing(Key::topicId)
            .thenComparingInt(Key::partition);

    @Override
    public int compareTo(Key other) {
      return ORDER.compare(this, other);
    }

    long heapBytes() {
      return HEAP_BYTES + 2L * topic.length();
    }
  }

  /**
   * The values of the client's last request for the partition. The parsed request is not kept,
   * because it can carry unknown fields of any size.
   *
   * @param leaderEpoch the leader epoch that the client knows, or −1
   * @param lastFetchedEpoch the epoch of the record before the offset, or −1
   */
  record Position(long offset, int leaderEpoch, int lastFetchedEpoch, int maxBytes) {
    static Position of(FetchPartition request) {
      return new Position(
          request.fetchOffset(),
          request.currentLeaderEpoch(),
          request.lastFetchedEpoch(),
          request.partitionMaxBytes());
    }
  }

  /** The offsets of a replica that a response reports. */
  record Offsets(long logStartOffset, long lastStableOffset, long highWatermark) {}

  private final Key key;
  private Position position;
  private @Nullable Offsets reported;

  SessionPartition(Key key, Position position) {
    this.key = key;
    this.position = position;
  }

  Key key() {
    return key;
  }

  Position position() {
    return position;
  }

  void moveTo(Position requested) {
    position = requested;
  }

  /** Returns the offsets in the last response for this partition, or null if there was none. */
  @Nullable Offsets reported() {
    return reported;
  }

  void setReported(Offsets offsets) {
    reported = offsets;
  }
}
