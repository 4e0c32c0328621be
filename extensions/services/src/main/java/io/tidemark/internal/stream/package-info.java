/**
 * Reads the history of one key, such as an entity's events, from a compacted partition that many
 * keys share. That history is called a <em>stream</em>, and has nothing to do with Akka Streams.
 *
 * <p>Scanning the partition for each entity would be too slow, and indexing every record would take
 * too much memory. Instead, each record carries the offset of its key's previous record ({@code
 * StreamLinkHeader}). {@code StreamIndex} keeps only the latest offset of each key, and {@code
 * StreamWalk} follows the links backwards from there. The header and the walk are in the package
 * {@code format}, because requests carry them. Start with {@code StreamLinkHeader}.
 */
package io.tidemark.internal.stream;
