package io.tidemark.kafka.common;

import io.tidemark.security.Caller;
import java.util.Objects;

/**
 * The sender of a request, as the description of a group shows it.
 *
 * @param id its {@code client.id}; empty for none
 */
public record Client(Caller caller, String id) {
  public Client {
    id = Objects.requireNonNullElse(id, "");
  }
}
