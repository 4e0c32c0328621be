package io.tidemark.internal.cli;

/**
 * Marks a picocli command that another jar adds to {@code bin/tidemark} through {@code
 * ServiceLoader}. The modules {@code benchmarks} and {@code chaos} add their commands in this way,
 * so that the published command line does not depend on these modules.
 */
public interface Subcommand {}
