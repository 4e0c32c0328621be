/**
 * Runs a broker's coordinators, which manage consumer groups and transactions as in Kafka.
 *
 * <p>A coordinator's state must survive the loss of its broker, so it is stored in a partition of
 * an internal topic, and the leader of that partition acts as the coordinator. After a failover,
 * the new leader replays the partition. This package implements what all coordinators share:
 * loading, batching of records, delaying responses until the commit, and keeping the log short. It
 * performs no I/O, but returns effects that the actor in {@code coordinator.actor} executes.
 *
 * <p>Start with {@code Coordinator}, which runs one partition, and then read {@code
 * CoordinatorRuntime}, which manages all coordinators of a broker. A new kind of coordinator needs:
 *
 * <ul>
 *   <li>its own package beside {@code group} and {@code transaction}, with a {@code
 *       CoordinatorShard} and a {@code CoordinatorKind};
 *   <li>its requests in the module {@code protocol}: a {@code ForwardedRequest} and a {@code
 *       ReplicaResponse}, each registered in {@code WireCodec};
 *   <li>its topic's name in {@code TopicName.INTERNAL};
 *   <li>an entry in {@code Services.coordinatorKinds}.
 * </ul>
 */
package io.tidemark.internal.coordinator;
