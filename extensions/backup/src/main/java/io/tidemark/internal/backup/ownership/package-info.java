/**
 * Keeps apart the clusters that share an object store. {@code StoreFolderOwnership} stops a clone
 * from overwriting its original's backups, and {@code ClusterLineage} works out whose backups a
 * restore should use.
 */
package io.tidemark.internal.backup.ownership;
