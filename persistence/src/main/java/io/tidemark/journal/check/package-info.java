/**
 * Finds damage in a storage directory, whether or not it is in use. The broker restores a damaged
 * replica; this package does not. Start with {@code Scrub} for a running node, or {@code
 * OfflineStorage} for a stopped one.
 */
package io.tidemark.journal.check;
