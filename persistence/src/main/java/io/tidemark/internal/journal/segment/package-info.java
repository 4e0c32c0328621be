/**
 * The segment files of a log, and the entries in them. {@code journal.log} joins segments to a log.
 * Start with {@code Segment} and {@code EntryFormat}.
 */
package io.tidemark.internal.journal.segment;
