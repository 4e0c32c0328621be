/**
 * The records that the group coordinator stores in its internal topic, and their encoding. A new
 * coordinator replays them to recover the groups' members and offsets. Start with {@code
 * GroupRecord}.
 */
package io.tidemark.internal.coordinator.group.record;
