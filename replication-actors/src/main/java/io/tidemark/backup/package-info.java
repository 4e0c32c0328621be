/** The active controller's work on backups: it takes, expires, verifies and restores them. */
package io.tidemark.backup;
