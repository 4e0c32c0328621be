/**
 * Compares the journal with Akka's own journals, and with the bare disk. Measurements of a cluster
 * are in {@code bench}. Start with {@code StorageBenchmark}.
 */
package io.tidemark.benchmark;
