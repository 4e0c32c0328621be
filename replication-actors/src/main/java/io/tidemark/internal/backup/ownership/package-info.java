/**
 * Detects when a copied or restored cluster runs beside its original. Two such clusters could
 * overwrite each other's backups or repeat each other's external calls. Start with {@code
 * StoreFolderOwnership}, which claims the cluster's folder in the object store.
 */
package io.tidemark.internal.backup.ownership;
