/**
 * Gives a journal migration uniform access to its source and target. Start with the interface
 * {@code StoredJournal}.
 *
 * <p>{@code TidemarkJournal} implements it for the replicated journal, and {@code
 * GenericPluginJournal} for any plugin through Akka's API alone. The implementations for JDBC and
 * R2DBC are in the package {@code sql}. Each summarizes its entities as {@code EntityFingerprint}s,
 * from which the migration learns what has changed, and offers a {@code PersistencePluginClient}
 * for verifying the copy.
 */
package io.tidemark.migration.internal.journal;
