package io.tidemark.internal.cli;

/**
 * A picocli command that another jar on the class path adds to the command line, as a service. It
 * keeps {@code bench} out of the published jars.
 */
public interface Subcommand {}
