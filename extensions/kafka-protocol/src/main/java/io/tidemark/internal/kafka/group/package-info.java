/**
 * Handles the Kafka APIs for consumer groups and their committed offsets.
 *
 * <p>The handlers only translate requests and responses. All state and all decisions belong to the
 * group coordinator in {@code coordinator.group}, which also serves Tidemark's own consumers. Start
 * with {@code ClassicMembershipRequests} for the JoinGroup and SyncGroup protocol, or with {@code
 * ConsumerHeartbeatRequests} for the newer protocol of KIP-848.
 */
package io.tidemark.internal.kafka.group;
