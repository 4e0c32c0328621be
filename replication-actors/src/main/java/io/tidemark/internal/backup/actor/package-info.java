/** The actor that runs the controller's work on backups, and the stores of a node. */
package io.tidemark.internal.backup.actor;
