/**
 * Finds damaged files in a storage directory without changing them. Repairs are left to {@code
 * storage.repair}.
 *
 * <p>{@code StorageScrubber} rereads the files of a running node in the background, and {@code
 * ReadOnlyStorage} reads a directory from outside for the command line tools. Both use {@code
 * LogFileChecker}, which distinguishes damage from a write that a crash interrupted.
 */
package io.tidemark.internal.storage.check;
