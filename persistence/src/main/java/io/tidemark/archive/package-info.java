/**
 * Logs in an object store, for backups and tiering: the names and the format of objects, and which
 * of them hold a log. All calls of a store block; {@code replica} decides when they run. Start with
 * {@code ArchivedLog}.
 */
package io.tidemark.archive;
