/**
 * Backups in a store. A backup is a cut: the committed ends of all partitions at one instant, with
 * the metadata. These classes block on the store, so cores pass them to other threads.
 */
package io.tidemark.catalog;
