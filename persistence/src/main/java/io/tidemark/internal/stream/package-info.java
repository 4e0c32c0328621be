/**
 * Streams: the records of one key in a compacted log, each with the offset of the one before it. An
 * index has the last record of each stream, and a walk reads back from there. Start with {@code
 * StreamLinkHeader}.
 */
package io.tidemark.internal.stream;
