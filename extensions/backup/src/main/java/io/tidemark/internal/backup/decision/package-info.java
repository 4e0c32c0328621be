/**
 * Builds the changes to the cluster's metadata that record backups and advance a restore. The
 * active controller evaluates each of them against its latest metadata, and commits the resulting
 * records like those of any other request.
 */
package io.tidemark.internal.backup.decision;
