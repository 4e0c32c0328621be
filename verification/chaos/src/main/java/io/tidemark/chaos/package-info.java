/**
 * Implements {@code bin/tidemark chaos}, which runs client workloads on three real nodes, injects
 * random faults, and then checks that no guarantee was violated. It covers the actors, threads,
 * sockets and files that the deterministic simulator leaves out.
 *
 * <p>Start with {@code ChaosRun}. The faults are in the subpackage {@code fault}, and the clients
 * with their checks in {@code workload}. The subpackages {@code damage} and {@code attack}
 * implement the subcommands with these names. {@code docs/internals/verification.md#the-chaos-test}
 * explains how to run the test and read its results.
 */
package io.tidemark.chaos;
