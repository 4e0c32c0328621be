/**
 * Starts, pauses and kills nodes as child processes on this host. {@code TidemarkProcesses}, the
 * demo, the benchmarks and the system tests all use {@code NodeProcesses} for this.
 */
package io.tidemark.testkit.internal.processes;
