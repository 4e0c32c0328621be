package io.tidemark.internal.kafka.common;

import io.tidemark.internal.security.Caller;
import java.util.Objects;

/**
 * Identifies the Kafka client that sent a request by its user, host, {@code client.id} and
 * connection. The group coordinator records the host and client ID of a joining member, so that
 * admin tools can display them.
 *
 * @param id the client's {@code client.id}, or empty if it has sent none
 * @param connection the positive number of the request's connection, which this node's port never
 *     reuses. It changes if the client repeats a transactional request that is still unanswered
 */
public record KafkaClientIdentity(Caller caller, String id, long connection) {
  public KafkaClientIdentity {
    id = Objects.requireNonNullElse(id, "");
  }
}
