/**
 * A node's storage directory: its identity, its lock and its free disk space. The logs in it are in
 * {@code journal.log}. Start with {@code StorageDirectory}.
 */
package io.tidemark.internal.journal.directory;
