/**
 * The requests that members of a consumer group send to the group coordinator, and the responses.
 * They also cover Kafka's classic group protocol and the consumer protocol of KIP-848. Start with
 * {@code GroupRequest}.
 */
package io.tidemark.internal.protocol.group;
