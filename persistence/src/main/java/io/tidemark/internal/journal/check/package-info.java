/**
 * Finds damage in a storage directory, whether or not it is in use. The broker restores a damaged
 * replica; this package does not. Start with {@code StorageScrubber} for a running node, or {@code
 * ReadOnlyStorage} for a stopped one.
 */
package io.tidemark.internal.journal.check;
