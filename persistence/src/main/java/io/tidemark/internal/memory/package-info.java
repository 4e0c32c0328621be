/** Counts and bounds the heap that Tidemark holds on a node. Start with {@code MemoryBudget}. */
package io.tidemark.internal.memory;
