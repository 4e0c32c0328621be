/**
 * Restores a cluster or single topics from a backup. All progress is in the metadata and in the
 * replicas' logs, so a new controller continues an interrupted restore. Start with {@code
 * RestoreOrchestrator}.
 */
package io.tidemark.internal.backup.restore;
