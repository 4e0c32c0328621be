/**
 * The handlers of Kafka's APIs for consumer groups and their offsets. They only translate: all
 * state and all decisions are in {@code coordinator.group}. Start with {@code
 * ClassicMembershipRequests} for the classic protocol, or {@code ConsumerHeartbeatRequests} for
 * KIP-848.
 */
package io.tidemark.internal.kafka.group;
