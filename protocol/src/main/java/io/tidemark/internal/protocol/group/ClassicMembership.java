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
  /** Kafka Streams is a consumer that assigns under this name. */
  private static final String STREAMS = "stream";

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

  /** A member with its work, in the format of the group's protocol type. */
  public record Assigned(ClassicMembership member, ByteBuffer assignment) {}

  /** Its input for an assignor; empty when it does not support that one. */
  public Optional<ByteBuffer> metadata(String protocol) {
    return protocols.stream()
        .filter(it -> it.name().equals(protocol))
        .map(Protocol::metadata)
        .findFirst();
  }

  /** Its subscription, if it is a consumer and its metadata is readable. */
  public Optional<ConsumerProtocol.Subscription> subscription() {
    return protocols.stream()
        .findFirst()
        .flatMap(it -> ConsumerProtocol.subscription(it.metadata()));
  }

  /** Whether it is a consumer that can also work with the coordinator's assignment. */
  public boolean acceptsAnyAssignor(String protocolType) {
    return protocolType.equals(ConsumerProtocol.TYPE)
        && metadata(STREAMS).isEmpty()
        && subscription().isPresent();
  }

  /** An upper estimate of its size in a record. */
  public int estimatedBytes() {
    return 24
        + EncodedStringSize.of(List.of(id, clientId, host))
        + protocols.stream()
            .mapToInt(it -> 12 + EncodedStringSize.of(it.name()) + it.metadata().remaining())
            .sum();
  }
}
