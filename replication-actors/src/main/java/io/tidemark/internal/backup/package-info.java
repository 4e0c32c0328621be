/**
 * The active controller's work on backups: it takes, expires, verifies and restores them. Start
 * with {@code BackupCore}, which drives the subpackages {@code continuous} and {@code restore}.
 */
package io.tidemark.internal.backup;
