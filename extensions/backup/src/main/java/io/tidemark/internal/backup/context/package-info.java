/**
 * The types that all backup and restore tasks share: the settings, requests to replicas, and the
 * status and responses that operators see. Start with {@code BackupPort}, through which the tasks
 * reach the cluster and the object store, because they perform no I/O of their own.
 */
package io.tidemark.internal.backup.context;
