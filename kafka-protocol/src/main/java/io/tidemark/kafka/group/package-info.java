/**
 * The handlers of Kafka's APIs for consumer groups and their offsets. The durable state of a group
 * is in {@code coordinator.group}. Start with {@code MembershipRequests} for the classic protocol,
 * or {@code ConsumerHeartbeats} for KIP-848.
 */
package io.tidemark.kafka.group;
