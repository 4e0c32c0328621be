package io.tidemark.protocol;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A member of a group with opaque assignments, as it has joined.
 *
 * @param id see {@link MemberIds}
 * @param rebalanceTimeoutMs how long the others wait for it in a rebalance
 * @param protocols the assignors that it supports, with its favourite first
 */
public record ClassicMembership(
    String id,
    String clientId,
    String host,
    int sessionTimeoutMs,
    int rebalanceTimeoutMs,
    List<Protocol> protocols) {
  public static final int MAX_REBALANCE_TIMEOUT_MS = 1_800_000;

  public ClassicMembership {
    Stream.of(id, clientId, host).forEach(Objects::requireNonNull);
    rebalanceTimeoutMs = Math.min(rebalanceTimeoutMs, MAX_REBALANCE_TIMEOUT_MS);
    protocols = List.copyOf(protocols);
  }

  /** An assignor, and the member's input for it. */
  public record Protocol(String name, ByteBuffer metadata) {
    public Protocol {
      Stream.of(name, metadata).forEach(Objects::requireNonNull);
    }
  }

  /** A member with its work, which only the members can read. */
  public record Assigned(ClassicMembership member, ByteBuffer assignment) {}

  /** Its input for an assignor; empty when it does not support that one. */
  public Optional<ByteBuffer> metadata(String protocol) {
    return protocols.stream()
        .filter(it -> it.name().equals(protocol))
        .map(Protocol::metadata)
        .findFirst();
  }

  /** An upper estimate of its size in a record. */
  public int estimatedBytes() {
    return 128
        + 3 * (id.length() + clientId.length() + host.length())
        + protocols.stream()
            .mapToInt(it -> 32 + 3 * it.name().length() + it.metadata().remaining())
            .sum();
  }
}
