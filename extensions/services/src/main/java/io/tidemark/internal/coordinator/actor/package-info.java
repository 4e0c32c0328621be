/**
 * The actor that provides timers and messaging for a broker's consumer group and transaction
 * coordinators, whose logic in the package {@code coordinator} performs no I/O. The same actor
 * class also runs the standbys of state machine and journal partitions. Start with {@code
 * CoordinatorRuntimeActor}.
 */
package io.tidemark.internal.coordinator.actor;
