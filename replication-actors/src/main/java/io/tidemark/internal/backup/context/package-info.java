/**
 * What all backup and restore tasks work with: the settings, requests to replicas, and the status
 * and responses that operators see. Start with {@code BackupPort}, through which these pure cores
 * reach the cluster and the object store.
 */
package io.tidemark.internal.backup.context;
