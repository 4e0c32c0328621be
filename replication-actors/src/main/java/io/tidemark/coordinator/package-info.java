/**
 * The pure runtime for state machines whose log is a partition of an internal topic. A new kind of
 * coordinator gets a package beside {@code group} and {@code transaction}, implements {@code
 * StateMachine} and {@code CoordinatorKind}, and is listed in {@code broker.CoordinatorKinds}.
 * Start with {@code Coordinator} and {@code CoordinatorRuntime}.
 */
package io.tidemark.coordinator;
