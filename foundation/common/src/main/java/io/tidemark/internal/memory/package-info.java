/**
 * Accounts for the heap that Tidemark uses on a node, so that overload leads to eviction,
 * backpressure or a clear error instead of an {@code OutOfMemoryError} in the application's JVM.
 *
 * <p>{@code MemoryBudget} divides {@code tidemark.memory} into pools by {@code MemoryCategory}.
 * Each component opens a {@code MemoryAccount}, reports the bytes that it holds, and asks before
 * taking more. Nothing here allocates memory. Start with {@code MemoryBudget}.
 */
package io.tidemark.internal.memory;
