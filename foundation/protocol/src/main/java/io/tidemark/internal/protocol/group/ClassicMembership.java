package io.tidemark.internal.protocol.group;

import io.tidemark.internal.protocol.EncodedStringSize;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a member of Kafka's classic group protocol declared about itself in its JoinGroup request.
 *
 * @param id the member ID that the coordinator has assigned (see {@link ClassicMemberIds})
 * @param rebalanceTimeoutMs how long the coordinator waits for this member to rejoin in a rebalance
 * @param protocols the assignors that the member supports, in order of preference
 */
public record ClassicMembership(
    String id,
    String clientId,
    String host,
    int sessionTimeoutMs,
    int rebalanceTimeoutMs,
    List<Protocol> protocols) {
  /**
   * The name of the assignor of Kafka Streams, whose members cannot use the coordinator's
   * assignment.
   */
  private static final String STREAMS_ASSIGNOR = "stream";

  public ClassicMembership {
    Stream.of(id, clientId, host).forEach(Objects::requireNonNull);
    protocols = List.copyOf(protocols);
  }

  /** An assignor, and the member's input for it. */
  public record Protocol(String name, ByteBuffer metadata) {
    public Protocol {
      Stream.of(name, metadata).forEach(Objects::requireNonNull);
    }
  }

  /** A member with its assignment, in the format of the group's protocol type. */
  public record Assigned(ClassicMembership member, ByteBuffer assignment) {}

  /**
   * Returns the member's input for an assignor, or empty if the member does not support that
   * assignor.
   */
  public Optional<ByteBuffer> metadata(String protocol) {
    return protocols.stream()
        .filter(it -> it.name().equals(protocol))
        .map(Protocol::metadata)
        .findFirst();
  }

  /**
   * Decodes the metadata of the member's preferred assignor as a consumer's subscription. Returns
   * empty if that is not possible.
   */
  public Optional<ConsumerProtocol.Subscription> subscription() {
    return protocols.stream()
        .findFirst()
        .flatMap(it -> ConsumerProtocol.decodeSubscription(it.metadata()));
  }

  /**
   * Returns whether this member is an ordinary consumer, to which the coordinator can assign
   * partitions in place of a client-side assignor.
   */
  public boolean acceptsAnyAssignor(String protocolType) {
    return protocolType.equals(ConsumerProtocol.TYPE)
        && metadata(STREAMS_ASSIGNOR).isEmpty()
        && subscription().isPresent();
  }

  /** Returns an upper estimate of this member's encoded size in a log record. */
  public int estimatedBytes() {
    return 24
        + EncodedStringSize.of(List.of(id, clientId, host))
        + protocols.stream()
            .mapToInt(it -> 12 + EncodedStringSize.of(it.name()) + it.metadata().remaining())
            .sum();
  }
}
