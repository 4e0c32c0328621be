/**
 * The types that all roles of a quorum member share: its inputs and effects, its identity and
 * settings, the set of voters, and its durable vote. Start with {@code QuorumInput} and {@code
 * QuorumEffect}.
 */
package io.tidemark.internal.quorum.model;
