/**
 * The backups in an object store. Each backup is described by a {@code BackupManifest}: the
 * metadata and the committed end offsets of all partitions at one instant. These classes block on
 * the store, so cores run them on other threads. Start with {@code BackupCatalog}.
 */
package io.tidemark.internal.catalog;
