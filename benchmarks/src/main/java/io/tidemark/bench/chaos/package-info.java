/**
 * {@code bench chaos}: loads on real nodes, faults drawn from a seed, and checks of the history.
 * Start with {@code Chaos}. To add a load, implement {@code Load} and list it in {@code Loads}.
 */
package io.tidemark.bench.chaos;
