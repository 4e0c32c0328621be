/**
 * Terminal output that several commands share: progress, the description of a failure, and the
 * version. Start with {@code ProgressBar}.
 */
package io.tidemark.internal.cli.console;
