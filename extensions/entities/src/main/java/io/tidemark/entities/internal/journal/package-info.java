/**
 * Implements Akka Persistence's plugins on the replicated journal, which is a Tidemark topic that
 * holds events, snapshots and durable state.
 *
 * <p>{@code JournalPlugin}, {@code SnapshotPlugin} and {@code DurableStateOperations} run on the
 * entity's node. They serialize the application's objects and keep each entity's requests in order.
 * Through {@code JournalStores}, they reach the stores that define the record format and talk to
 * the partitions.
 *
 * <p>{@code RecoveryPermits} limits how many entities recover at once, and {@code RecoveryAttempt}
 * checks that a recovery's snapshot and events fit together. Start with {@code JournalPlugin}.
 */
package io.tidemark.entities.internal.journal;
