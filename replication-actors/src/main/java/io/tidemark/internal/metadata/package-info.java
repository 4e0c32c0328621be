/**
 * The cluster's metadata as immutable values: brokers, topics, partitions, ACLs, settings and the
 * state of backups. The active controller writes each change as a record to the replicated metadata
 * log, and every node applies the committed records to its own in-memory view. As in Kafka, such a
 * view is called an image.
 *
 * <p>This package only encodes and applies records; the package {@code controller} decides on them.
 * Start with {@code MetadataImage}, of which the other images are parts. {@code MetadataChange}
 * tells the rest of a node what has changed, and the three codecs define the format of the log and
 * its snapshots.
 */
package io.tidemark.internal.metadata;
