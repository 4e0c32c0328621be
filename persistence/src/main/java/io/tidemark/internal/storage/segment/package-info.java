/**
 * The file format of the local journal. The events of a persistence ID are stored in segment files,
 * each with a {@code SegmentHeader} followed by checksummed entries, one per event. Start with
 * {@code Segment} and {@code EntryFormat}.
 *
 * <p>{@code EntryEncoder} writes entries, {@code EntryCursor} reads them, and {@code SparseIndex}
 * finds where to start reading. A repair reads a {@code DamagedSegment} and writes a {@code
 * RepairedSegment}. The package {@code storage.log} combines segments into a log.
 */
package io.tidemark.internal.storage.segment;
