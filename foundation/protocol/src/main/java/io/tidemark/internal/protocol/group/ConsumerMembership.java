package io.tidemark.internal.protocol.group;

import io.tidemark.internal.protocol.EncodedStringSize;
import io.tidemark.internal.protocol.MayBeNull;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The subscription and settings that a Kafka consumer declares under the group protocol of KIP-848.
 * In a heartbeat, the rebalance timeout, the assignor, the topics and the pattern are null or −1 if
 * they have not changed.
 *
 * @param instanceId the {@code group.instance.id} of a static member (KIP-345); otherwise empty
 * @param rebalanceTimeoutMs how long it may take to revoke partitions
 * @param assignor the name of the assignor that it wants; empty for the default
 * @param topics the topics that it subscribes to by name
 * @param pattern a regular expression for more topics; empty for none
 */
public record ConsumerMembership(
    String id,
    String instanceId,
    String clientId,
    String host,
    int rebalanceTimeoutMs,
    @MayBeNull String assignor,
    @MayBeNull List<String> topics,
    @MayBeNull String pattern) {

  public ConsumerMembership {
    Stream.of(id, instanceId, clientId, host).forEach(Objects::requireNonNull);
    topics = topics == null ? null : List.copyOf(topics);
  }

  /**
   * Returns the membership that a first heartbeat declares, with defaults for the omitted fields.
   */
  public ConsumerMembership joining() {
    return new ConsumerMembership(id, instanceId, clientId, host, -1, "", List.of(), "")
        .after(this);
  }

  /** This consumer with the changes of a heartbeat. */
  public ConsumerMembership after(ConsumerMembership heartbeat) {
    return new ConsumerMembership(
        id,
        instanceId,
        clientId,
        host,
        heartbeat.rebalanceTimeoutMs < 0 ? rebalanceTimeoutMs : heartbeat.rebalanceTimeoutMs,
        Objects.requireNonNullElse(heartbeat.assignor, assignor),
        Objects.requireNonNullElse(heartbeat.topics, topics),
        Objects.requireNonNullElse(heartbeat.pattern, pattern));
  }

  /** Returns an upper estimate of this member's encoded size in a log record. */
  public int estimatedBytes() {
    return 16
        + EncodedStringSize.of(List.of(id, instanceId, clientId, host, assignor, pattern))
        + EncodedStringSize.of(topics);
  }
}
