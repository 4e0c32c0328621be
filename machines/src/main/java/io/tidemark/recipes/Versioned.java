package io.tidemark.recipes;

/**
 * A value of a {@code ReplicatedMap}.
 *
 * @param revision positive. It rises with each write of the key, and never repeats, even after the
 *     key was removed
 * @param <V> type of the value
 */
public record Versioned<V>(V value, long revision) {}
