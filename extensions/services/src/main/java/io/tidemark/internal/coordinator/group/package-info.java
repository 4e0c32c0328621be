/**
 * The group coordinator, which manages the members, partition assignments and committed offsets of
 * consumer groups.
 *
 * <p>One group can mix three protocols. {@code NativeProtocolHandler} serves Tidemark's own
 * consumers, which the code calls native members. {@code ConsumerProtocolHandler} serves Kafka
 * consumers that use KIP-848, and {@code ClassicGroup} those that use Kafka's classic JoinGroup and
 * SyncGroup protocol. For the first two, {@code PartitionAssignor} computes the assignments. {@code
 * MixedProtocolGroup} extends that to classic consumers in a mixed group.
 *
 * <p>Start with {@code GroupCoordinator}, which dispatches the requests, and {@code Group}, which
 * holds one group's state. The stored records are in {@code group.record}.
 */
package io.tidemark.internal.coordinator.group;
