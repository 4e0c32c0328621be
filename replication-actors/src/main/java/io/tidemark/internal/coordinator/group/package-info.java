/**
 * The group coordinator: a pure state machine for the members, assignments and offsets of consumer
 * groups. {@code GroupRegistry} has the rules for native members, {@code ConsumerProtocolHandler}
 * those of KIP-848, and {@code ClassicGroup} those of Kafka's classic protocol. A native member's
 * side of the protocol is in the module {@code client}. Start with {@code GroupCoordinator}.
 */
package io.tidemark.internal.coordinator.group;
