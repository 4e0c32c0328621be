package io.tidemark.internal.protocol.group;

import io.tidemark.internal.protocol.EncodedStringSize;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Reads and writes the subscriptions and assignments that Kafka's classic consumers embed in
 * JoinGroup and SyncGroup requests. Decoding never allocates memory based on a declared count, so a
 * small malicious request cannot exhaust the heap.
 */
public final class ConsumerProtocol {
  /** The protocol type of groups whose members use these formats. */
  public static final String TYPE = "consumer";

  /** Larger subscriptions are not decoded, because no group would accept them. */
  private static final int MAX_BYTES = 1 << 20;

  /**
   * The topics and partitions that a consumer reports when it joins a group.
   *
   * @param topics the names of the subscribed topics, sorted
   * @param owned the partitions that a cooperative consumer still reads while it joins (KIP-429)
   */
  public record Subscription(List<String> topics, Map<String, List<Integer>> owned) {}

  private ConsumerProtocol() {}

  /** Decodes a subscription, or returns empty if the bytes are malformed or too large. */
  public static Optional<Subscription> decodeSubscription(ByteBuffer metadata) {
    if (metadata.remaining() > MAX_BYTES) {
      return Optional.empty();
    }
    ByteBuffer in = metadata.duplicate();
    try {
      short version = in.getShort();
      Set<String> topics = new TreeSet<>();
      for (int remaining = in.getInt(); remaining > 0; remaining--) {
        topics.add(readString(in));
      }
      return Optional.of(
          new Subscription(List.copyOf(topics), version < 1 ? Map.of() : readOwnedPartitions(in)));
    } catch (BufferUnderflowException e) {
      return Optional.empty();
    }
  }

  /**
   * Decodes the partitions that the member owns. A missing field counts as no partitions, because
   * some clients declare a newer format version than they write.
   */
  private static Map<String, List<Integer>> readOwnedPartitions(ByteBuffer in) {
    try {
      readSlice(in, Math.max(0, in.getInt())); // the assignor's own data
      return readPartitions(in);
    } catch (BufferUnderflowException e) {
      return Map.of();
    }
  }

  /**
   * Decodes an assignment into partition numbers by topic. The map is empty if the bytes are
   * malformed.
   */
  public static Map<String, List<Integer>> decodeAssignment(ByteBuffer assignment) {
    ByteBuffer in = assignment.duplicate();
    try {
      in.getShort();
      return readPartitions(in);
    } catch (BufferUnderflowException e) {
      return Map.of();
    }
  }

  private static Map<String, List<Integer>> readPartitions(ByteBuffer in) {
    Map<String, List<Integer>> partitionsByTopic = new TreeMap<>();
    for (int topics = in.getInt(); topics > 0; topics--) {
      List<Integer> partitionNumbers =
          partitionsByTopic.computeIfAbsent(readString(in), name -> new ArrayList<>());
      for (int remaining = in.getInt(); remaining > 0; remaining--) {
        partitionNumbers.add(in.getInt());
      }
    }
    return partitionsByTopic;
  }

  private static String readString(ByteBuffer in) {
    return StandardCharsets.UTF_8
        .decode(readSlice(in, Short.toUnsignedInt(in.getShort())))
        .toString();
  }

  /** Consumes this many bytes, and returns them as a view of the buffer. */
  private static ByteBuffer readSlice(ByteBuffer in, int bytes) {
    if (bytes > in.remaining()) {
      throw new BufferUnderflowException();
    }
    ByteBuffer slice = in.slice(in.position(), bytes);
    in.position(in.position() + bytes);
    return slice;
  }

  /** Encodes an assignment in version 0, which all clients read. */
  public static ByteBuffer encodeAssignment(Map<String, List<Integer>> partitions) {
    int bytes = 10;
    for (var topic : partitions.entrySet()) {
      bytes += 6 + EncodedStringSize.of(topic.getKey()) + 4 * topic.getValue().size();
    }
    ByteBuffer out = ByteBuffer.allocate(bytes).putShort((short) 0).putInt(partitions.size());
    partitions.forEach(
        (topic, partitionNumbers) -> {
          byte[] name = topic.getBytes(StandardCharsets.UTF_8);
          out.putShort((short) name.length).put(name).putInt(partitionNumbers.size());
          partitionNumbers.forEach(out::putInt);
        });
    return out.putInt(-1).flip();
  }
}
