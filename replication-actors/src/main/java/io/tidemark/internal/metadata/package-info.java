/**
 * The cluster's metadata as immutable values: brokers, topics, partitions and ACLs, with the
 * encoding of their records. {@code controller} decides on changes; this package only applies them.
 * Start with {@code MetadataImage}.
 */
package io.tidemark.internal.metadata;
