package io.tidemark.internal.cli;

/**
 * Marks a picocli command that another jar adds to {@code bin/tidemark} through {@code
 * ServiceLoader}. The benchmarks module adds {@code bench} in this way, so that the published
 * command line does not depend on it.
 */
public interface Subcommand {}
