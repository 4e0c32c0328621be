package io.tidemark.recipes;

import akka.annotation.ApiMayChange;

/**
 * A value of a {@link ReplicatedMap}, together with the revision that conditional writes compare.
 *
 * @param value the stored value; never null
 * @param revision a positive number that increases with every write of the key. It is never reused,
 *     even after the key has been removed
 * @param <V> the type of the value
 */
@ApiMayChange
public record Versioned<V>(V value, long revision) {}
