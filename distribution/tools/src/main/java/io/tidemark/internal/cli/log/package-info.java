/**
 * The command {@code log}, which lists, verifies and dumps the logs in storage directories. It
 * reads the files directly, so it needs no running node. Start with {@code LogCommand} and {@code
 * LogInspectionRun}.
 */
package io.tidemark.internal.cli.log;
