package io.tidemark.client;

import org.jspecify.annotations.Nullable;

/**
 * The new value of a key in a table.
 *
 * @param value null when the key was deleted
 */
public record TableChange<K, V>(K key, @Nullable V value) {}
