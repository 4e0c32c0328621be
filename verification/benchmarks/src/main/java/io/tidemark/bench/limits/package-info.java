/**
 * Implements {@code bench limits}, which checks that nodes with small heaps can hold large amounts
 * of data and recover it after failures. Start with {@code LimitsCommand}.
 *
 * <p>Each {@code LargeStateScenario} fills state machines with one kind of data: map entries,
 * timers or idempotency keys. {@code LargeJournalScenario} tests the replicated journal for
 * entities. The classes whose names end in {@code Extension} run inside the nodes, and start the
 * state machines and entities there.
 */
package io.tidemark.bench.limits;
