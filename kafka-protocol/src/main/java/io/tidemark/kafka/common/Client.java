package io.tidemark.kafka.common;

import io.tidemark.security.Caller;

/**
 * The sender of a request, as the description of a group shows it.
 *
 * @param id its {@code client.id}
 */
public record Client(Caller caller, String id) {}
