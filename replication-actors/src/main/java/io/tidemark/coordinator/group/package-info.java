/**
 * The group coordinator: a pure state machine for the members, assignments and offsets of consumer
 * groups. The member's side of the protocol is in the module {@code client}. Start with {@code
 * GroupCoordinator}.
 */
package io.tidemark.coordinator.group;
