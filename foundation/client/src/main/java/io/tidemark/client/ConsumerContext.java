package io.tidemark.client;

import org.jspecify.annotations.Nullable;

/**
 * What all feeds of one consumer share.
 *
 * @param consumer commits offsets, or is null for a feed that belongs to no consumer stream
 * @param isManuallyAssigned whether the consumer's partitions were assigned manually rather than by
 *     a group
 * @param commitsOffsets whether the consumer commits offsets
 */
record ConsumerContext(
    ConsumerSettings<?, ?> settings,
    @Nullable ConsumerHandle consumer,
    InitialGroupOffsets initialOffsets,
    boolean isManuallyAssigned,
    boolean commitsOffsets) {}
