package io.tidemark.kafka;

import io.tidemark.request.Caller;

/**
 * The sender of a request, as the description of a group shows it.
 *
 * @param id its {@code client.id}
 */
record Client(Caller caller, String id) {}
