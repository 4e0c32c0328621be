/**
 * The log of one persistence ID: writes, flushes, reads, recovery and deletion. Its entries are
 * plain bytes here; {@code io.tidemark.internal.log} knows records and offsets. Start with {@code
 * SegmentLog}.
 */
package io.tidemark.internal.journal.log;
