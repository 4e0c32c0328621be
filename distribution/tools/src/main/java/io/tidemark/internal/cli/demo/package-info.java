/**
 * Implements {@code tidemark demo}, which demonstrates failover with real node processes on this
 * host.
 *
 * <p>{@code DemoRun} writes records while it kills a node. {@code DemoLedger} remembers what was
 * acknowledged, and {@code DemoVerifier} checks that all of it can be read back. With {@code
 * --diverge}, {@code DivergenceTimeline} instead makes the replicas' logs differ, and shows how
 * truncation repairs them. In both cases, {@code DemoEnvironment} cleans up the processes and
 * files.
 */
package io.tidemark.internal.cli.demo;
