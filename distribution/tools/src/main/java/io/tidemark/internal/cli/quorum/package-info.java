/**
 * Implements {@code tidemark quorum}, which changes the metadata log in the directory of a stopped
 * node. It repairs a corrupt election epoch, recovers a controller quorum that has lost its
 * majority, or turns copied directories into a new cluster. Start with {@code QuorumCommand}.
 */
package io.tidemark.internal.cli.quorum;
