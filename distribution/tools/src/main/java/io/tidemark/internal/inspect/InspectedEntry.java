package io.tidemark.internal.inspect;

import io.tidemark.internal.record.RecordBatch;
import java.util.List;
import java.util.Map;

/**
 * Describes one journal entry, that is, one persisted event, for the output of {@code tidemark log
 * dump}. If the entry is a {@code LogEvent} of a replica's log, its decoded content is included.
 *
 * @param timestamp milliseconds since the epoch at the write
 * @param file the path of the segment file that contains the entry
 * @param position bytes from the start of the segment
 * @param serializerId the ID of the Akka serializer that wrote the payload
 * @param manifest the serializer's manifest
 * @param payloadBytes the payload's size
 * @param event the kind of log event; empty for any other event
 * @param fields the log event's fields in order, except batches
 * @param batches the log event's record batches
 */
public record InspectedEntry(
    long sequenceNr,
    long timestamp,
    String file,
    long position,
    int serializerId,
    String manifest,
    int payloadBytes,
    String event,
    Map<String, Object> fields,
    List<RecordBatch> batches) {}
