package io.tidemark.journal.log;

import io.tidemark.journal.segment.Segment;
import java.nio.ByteBuffer;

/**
 * An atomic write that is in its segment in the page cache, but not flushed.
 *
 * @param position position of its entries in the segment
 * @param bytes the sealed entries; the buffer is reused after the group commit
 * @param lastSequenceNr sequence number of the last entry
 */
public record UnflushedWrite(
    SegmentLog log, Segment segment, long position, ByteBuffer bytes, long lastSequenceNr) {}
