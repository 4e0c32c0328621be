/**
 * Contains the terminal output that several commands share: progress bars, error messages, the
 * version, and text drawings of the logs of replicas.
 */
package io.tidemark.internal.cli.console;
