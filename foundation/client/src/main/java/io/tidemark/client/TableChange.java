package io.tidemark.client;

import org.jspecify.annotations.Nullable;

/**
 * An element of {@link Table#changes}.
 *
 * @param key the key that has changed
 * @param value the key's new value, or null if the key was deleted
 */
public record TableChange<K, V>(K key, @Nullable V value) {}
