/**
 * A cluster of the command line's nodes on this machine, for the demo, the benchmarks and the
 * system tests. Start with {@code ProcessCluster}.
 */
package io.tidemark.internal.cli.local;
