package io.tidemark.internal.kafka.common;

import io.tidemark.internal.security.Caller;
import java.util.Objects;

/**
 * Identifies the Kafka client that sent a request by its user, host and {@code client.id}. The
 * group coordinator records the host and client ID of a joining member, so that admin tools can
 * display them.
 *
 * @param id the client's {@code client.id}, or empty if it has sent none
 */
public record KafkaClientIdentity(Caller caller, String id) {
  public KafkaClientIdentity {
    id = Objects.requireNonNullElse(id, "");
  }
}
