/**
 * The pure runtime for state machines whose log is a partition of an internal topic. Start with
 * {@code Coordinator} and {@code CoordinatorRuntime}. A new kind of coordinator needs only:
 *
 * <ul>
 *   <li>its own package beside {@code group} and {@code transaction}, with a {@code
 *       CoordinatorShard} and a {@code CoordinatorKind};
 *   <li>its requests in the module {@code protocol}: a {@code ForwardedRequest} and a {@code
 *       ReplicaResponse}, each with a line in {@code WireCodec};
 *   <li>its topic's name in {@code TopicName.INTERNAL};
 *   <li>its line in {@code broker.CoordinatorKinds}.
 * </ul>
 */
package io.tidemark.internal.coordinator;
