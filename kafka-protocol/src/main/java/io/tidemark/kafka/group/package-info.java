/**
 * The handlers of Kafka's APIs for consumer groups and their offsets. They only translate: all
 * state and all decisions are in {@code coordinator.group}. Start with {@code MembershipRequests}
 * for the classic protocol, or {@code ConsumerHeartbeats} for KIP-848.
 */
package io.tidemark.kafka.group;
