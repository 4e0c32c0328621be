package io.tidemark.internal.protocol.group;

import io.tidemark.internal.protocol.EncodedStringSize;
import io.tidemark.internal.protocol.MayBeNull;
import io.tidemark.internal.protocol.codec.OptionalField;
import io.tidemark.internal.version.SinceFeatureLevel;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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
 * @param rack the {@code client.rack} with which it has joined, for admin tools; empty for none
 */
public record ConsumerMembership(
    String id,
    String instanceId,
    String clientId,
    String host,
    int rebalanceTimeoutMs,
    @MayBeNull @Nullable String assignor,
    @MayBeNull @Nullable List<String> topics,
    @MayBeNull @Nullable String pattern,
    @OptionalField @SinceFeatureLevel(value = 2, ignorable = true) String rack) {

  public ConsumerMembership {
    Stream.of(id, instanceId, clientId, host, rack).forEach(Objects::requireNonNull);
    if (topics != null) {
      topics = List.copyOf(topics);
    }
  }

  /** Creates the membership of a consumer without a rack. */
  public ConsumerMembership(
      String id,
      String instanceId,
      String clientId,
      String host,
      int rebalanceTimeoutMs,
      @Nullable String assignor,
      @Nullable List<String> topics,
      @Nullable String pattern) {
    this(id, instanceId, clientId, host, rebalanceTimeoutMs, assignor, topics, pattern, "");
  }

  /**
   * Returns the membership that a first heartbeat declares, with defaults for the omitted fields.
   */
  public ConsumerMembership withDefaults() {
    return new ConsumerMembership(
            id,
            instanceId,
            clientId,
            host,
            /* rebalanceTimeoutMs= */ -1,
            /* assignor= */ "",
            /* topics= */ List.of(),
            /* pattern= */ "",
            rack)
        .updatedWith(this);
  }

  /** Returns this membership, updated with the fields that a heartbeat has not omitted. */
  public ConsumerMembership updatedWith(ConsumerMembership heartbeat) {
    return new ConsumerMembership(
        id,
        instanceId,
        clientId,
        host,
        heartbeat.rebalanceTimeoutMs < 0 ? rebalanceTimeoutMs : heartbeat.rebalanceTimeoutMs,
        heartbeat.assignor == null ? requireAssignor() : heartbeat.assignor,
        heartbeat.topics == null ? requireTopics() : heartbeat.topics,
        heartbeat.pattern == null ? requirePattern() : heartbeat.pattern,
        rack);
  }

  /** Returns an upper estimate of this member's encoded size in a log record. */
  public int estimatedBytes() {
    return 16
        + EncodedStringSize.of(
            List.of(id, instanceId, clientId, host, requireAssignor(), requirePattern(), rack))
        + EncodedStringSize.of(requireTopics());
  }

  /** Returns the assignor of a member that has joined. Only a heartbeat may omit this field. */
  public String requireAssignor() {
    return requirePresent(assignor, "assignor");
  }

  /** Returns the topics of a member that has joined. Only a heartbeat may omit this field. */
  public List<String> requireTopics() {
    return requirePresent(topics, "topics");
  }

  /** Returns the pattern of a member that has joined. Only a heartbeat may omit this field. */
  public String requirePattern() {
    return requirePresent(pattern, "pattern");
  }

  private <T> T requirePresent(@Nullable T value, String field) {
    if (value == null) {
      throw new IllegalStateException(
          "member '%s' has no %s, which only a heartbeat may omit".formatted(id, field));
    }
    return value;
  }
}
