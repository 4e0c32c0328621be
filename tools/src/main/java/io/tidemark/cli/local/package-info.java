/**
 * Starts a cluster of processes on this machine, for the demo, the benchmarks and the system tests.
 * Applications test with the module {@code testkit} instead. Start with {@code NodeProcesses} and
 * {@code ProcessCluster}.
 */
package io.tidemark.cli.local;
