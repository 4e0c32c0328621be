/**
 * The types that all parts of a partition's replica share: its inputs, its view of the metadata,
 * its memory accounting, and its notices to the broker. Start with {@code ReplicaInput}.
 */
package io.tidemark.internal.partition.model;
