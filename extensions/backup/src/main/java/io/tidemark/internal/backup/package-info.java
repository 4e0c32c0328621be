/**
 * Takes, expires, verifies and restores backups. Except for the subpackages that partition leaders
 * and restoring replicas use, this code runs only on the active controller's node.
 *
 * <p>Partition leaders continuously upload their records to an object store. A backup is a manifest
 * that records the metadata and the committed end offset of every partition at one instant (see the
 * package {@code catalog}). Lasting progress is kept in the metadata log and in the store, so a new
 * controller continues after a failover.
 *
 * <p>Start with {@code BackupCore}. It drives the subpackages {@code continuous}, which takes and
 * expires backups, and {@code restore}. The subpackage {@code ownership} protects against cloned
 * clusters, {@code decision} builds the metadata changes, and {@code context} has the shared types.
 * The subpackage {@code upload} schedules a leader's uploads, and {@code actor} performs the I/O.
 */
package io.tidemark.internal.backup;
