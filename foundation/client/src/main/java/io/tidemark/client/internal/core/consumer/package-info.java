/**
 * The pure cores that read topics: {@code ReaderCore} reads one partition, {@code GroupMemberCore}
 * takes part in a consumer group, and {@code TableCore} keeps the last value of each key. They use
 * no actors, clocks or I/O; their actors are in {@code io.tidemark.client}. Start with {@code
 * ReaderCore}.
 */
package io.tidemark.client.internal.core.consumer;
