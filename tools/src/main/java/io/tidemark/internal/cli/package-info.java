/**
 * The entry point of {@code bin/tidemark}, and the command that runs a node. The other commands are
 * in the subpackages, except for {@code bench}, which the module {@code benchmarks} adds as a
 * {@code Subcommand}. Start with {@code Main}.
 */
package io.tidemark.internal.cli;
