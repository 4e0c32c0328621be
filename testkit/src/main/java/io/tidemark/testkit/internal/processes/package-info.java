/**
 * Starts nodes as processes of this machine: for {@code TidemarkProcesses}, the demo, the
 * benchmarks and the system tests. It is not API.
 */
package io.tidemark.testkit.internal.processes;
