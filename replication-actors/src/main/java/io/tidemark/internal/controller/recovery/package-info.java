/**
 * The metadata changes for disaster recovery. {@code BackupChanges} records the state of backups
 * and restores, so that a new controller can continue them. {@code ForcedQuorumRecovery} rebuilds
 * the controller quorum after most voters were lost.
 */
package io.tidemark.internal.controller.recovery;
