/**
 * Contains the entry point of {@code bin/tidemark} and the command that runs a node. Start with
 * {@code Main}.
 *
 * <p>The other commands are in subpackages: {@code admin} operates a running cluster over HTTP,
 * {@code client} and {@code records} work with topics through the client port, {@code log} inspects
 * storage directories, {@code quorum} repairs the metadata of stopped nodes, and {@code demo} shows
 * a failover on node processes that the package {@code local} starts on this host. The commands
 * {@code bench} and {@code chaos} come from other modules, which register them as a {@code
 * Subcommand}.
 */
package io.tidemark.internal.cli;
