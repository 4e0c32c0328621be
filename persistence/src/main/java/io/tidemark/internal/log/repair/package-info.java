/**
 * Works out which records a damaged log has lost, and builds replacement events from the record
 * batches of another replica. These classes do no I/O; {@code storage.repair} rewrites the files.
 * Start with {@code MissingRange} and {@code LostEvents}.
 */
package io.tidemark.internal.log.repair;
