/**
 * {@code bench chaos} runs workloads on real nodes, injects faults that are drawn from a seed, and
 * then checks the history that the clients saw. Start with {@code ChaosRun}.
 */
package io.tidemark.bench.chaos;
