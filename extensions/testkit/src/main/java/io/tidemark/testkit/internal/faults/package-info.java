/**
 * Injects disk, network, DNS, dispatcher and clock faults into a real node process, without root
 * privileges or changes to the node's code.
 *
 * <p>The test uses {@code NodeFaults}, which writes the active faults to a file. In the node's JVM,
 * {@code FaultInjectionAgent} polls that file. At startup, {@code FaultHookTransformer} instruments
 * the methods listed in {@code InterceptedMethod} to call {@code FaultHooks}, which delays or fails
 * them. {@code ConnectionRelay} simulates network partitions.
 */
package io.tidemark.testkit.internal.faults;
