package io.tidemark.internal.kafka.common;

import io.tidemark.internal.security.Caller;
import java.util.Objects;

/**
 * The sender of a request, as the description of a group shows it.
 *
 * @param id its {@code client.id}; empty for none
 */
public record KafkaClientIdentity(Caller caller, String id) {
  public KafkaClientIdentity {
    id = Objects.requireNonNullElse(id, "");
  }
}
