package io.tidemark.internal.cli.log;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.common.Header;
import io.tidemark.internal.inspect.InspectedEntry;
import io.tidemark.internal.inspect.InspectedSnapshot;
import io.tidemark.internal.inspect.LogInspectionReport;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.text.EscapingPrinter;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Prints the {@code --json} output of {@code tidemark log}, which inspects a node's storage
 * directory. Each directory, log, snapshot or journal entry becomes one line of JSON, whose field
 * {@code type} says which of these it is.
 */
final class JsonInspectionOutput implements InspectionOutput {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  private final EscapingPrinter out;
  private String directory = "";
  private PartitionNames names = new PartitionNames();
  private String persistenceId = "";

  JsonInspectionOutput(PrintStream out) {
    this.out = new EscapingPrinter(out);
  }

  /** Returns the fields of a new output line, which so far has only its {@code type}. */
  private static Map<String, Object> newLineFields(String type) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("type", type);
    return fields;
  }

  private void print(Map<String, Object> fields) {
    try {
      out.println(MAPPER.writeValueAsString(fields));
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("fields have no JSON form", e);
    }
  }

  @Override
  public void beginDirectory(
      String path, Map<String, Object> identity, String usageState, PartitionNames names) {
    this.names = names;
    directory = path;
    Map<String, Object> fields = newLineFields("directory");
    fields.put("path", path);
    fields.putAll(identity);
    fields.put("use", usageState);
    print(fields);
  }

  @Override
  public void beginDump(String id) {
    persistenceId = id;
  }

  @Override
  public void printSnapshot(InspectedSnapshot snapshot) {
    Map<String, Object> fields = newLineFields("snapshot");
    fields.put("persistenceId", persistenceId);
    fields.put("sequenceNr", snapshot.sequenceNr());
    fields.put("timestamp", snapshot.timestamp());
    fields.put("file", snapshot.file());
    fields.put("bytes", snapshot.bytes());
    fields.put("serializerId", snapshot.serializerId());
    fields.put("manifest", snapshot.manifest());
    fields.put("readable", snapshot.readable());
    print(fields);
  }

  @Override
  public void printEntry(
      InspectedEntry entry, List<RecordBatch> batches, InspectionOutput.Range range) {
    Map<String, Object> fields = newLineFields("entry");
    fields.put("persistenceId", persistenceId);
    fields.put("sequenceNr", entry.sequenceNr());
    fields.put("timestamp", entry.timestamp());
    fields.put("file", entry.file());
    fields.put("position", entry.position());
    fields.put("serializerId", entry.serializerId());
    fields.put("manifest", entry.manifest());
    fields.put("payloadBytes", entry.payloadBytes());
    if (!entry.event().isEmpty()) {
      fields.put("event", entry.event());
      fields.putAll(entry.fields());
      fields.put("batches", batches.stream().map(batch -> batchFields(batch, range)).toList());
    }
    print(fields);
  }

  private static Map<String, Object> batchFields(RecordBatch batch, InspectionOutput.Range range) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("baseOffset", batch.baseOffset());
    fields.put("lastOffset", batch.lastOffset());
    fields.put("leaderEpoch", batch.leaderEpoch());
    fields.put("producerId", batch.producerId());
    fields.put("producerEpoch", batch.producerEpoch());
    fields.put("baseSequence", batch.baseSequence());
    fields.put("lastSequence", batch.lastSequence());
    fields.put("recordCount", batch.recordCount());
    fields.put("bytes", batch.sizeInBytes());
    fields.put("codec", TextInspectionOutput.codecName(batch));
    fields.put("crcOk", batch.checksumMatches());
    if (range.records()) {
      try {
        // Decode the records once to detect corruption. The second pass runs during JSON
        // serialization, where an exception would abort the dump.
        range.recordsOf(batch).forEach(record -> {});
        fields.put(
            "records", range.recordsOf(batch).map(JsonInspectionOutput::recordFields).iterator());
      } catch (CorruptRecordException e) {
        fields.put("unreadable", e.getMessage());
      }
    }
    return fields;
  }

  private static Map<String, Object> recordFields(Record record) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("offset", record.offset());
    fields.put("timestamp", record.timestamp());
    putBytes(fields, "key", record.key());
    putBytes(fields, "value", record.value());
    List<Map<String, Object>> headers = new ArrayList<>();
    for (Header header : record.headers()) {
      Map<String, Object> headerFields = new LinkedHashMap<>();
      headerFields.put("key", header.key());
      putBytes(headerFields, "value", header.value());
      headers.add(headerFields);
    }
    fields.put("headers", headers);
    return fields;
  }

  /**
   * Adds the bytes as text if they are valid UTF-8, and otherwise in Base64 under {@code
   * <name>Base64}.
   */
  private static void putBytes(
      Map<String, Object> fields, String name, @Nullable ByteBuffer bytes) {
    if (bytes == null) {
      fields.put(name, null);
      return;
    }
    try {
      fields.put(name, StandardCharsets.UTF_8.newDecoder().decode(bytes.duplicate()).toString());
    } catch (CharacterCodingException e) {
      byte[] copy = new byte[bytes.remaining()];
      bytes.duplicate().get(copy);
      fields.put(name + "Base64", Base64.getEncoder().encodeToString(copy));
    }
  }

  @Override
  public void printReport(LogInspectionReport report, InspectionOutput.Task task) {
    Map<String, Object> fields = newLineFields("log");
    fields.put("directory", directory);
    fields.put("persistenceId", report.persistenceId());
    names.nameOf(report.persistenceId()).ifPresent(name -> fields.put("partition", name));
    fields.put("deletedTo", report.deletedToSequenceNr());
    fields.put("highestSequenceNr", report.highestSequenceNr());
    fields.put("entries", report.entries());
    fields.put("segments", report.segments());
    fields.put("bytes", report.bytes());
    fields.put("unfinishedBytes", report.unfinishedBytes());
    fields.put("recordsWaiting", report.writeAheadWrites());
    fields.put("snapshots", report.snapshots());
    report
        .offsets()
        .ifPresent(
            offsets -> {
              fields.put("logStartOffset", offsets.startOffset());
              fields.put("logEndOffset", offsets.endOffset());
              fields.put("highWatermark", offsets.highWatermark());
              if (offsets.compactedEndOffset() > 0) {
                fields.put("cleanedEnd", offsets.compactedEndOffset());
              }
              fields.put("leaderEpochs", offsets.epochs());
            });
    fields.put("damages", report.damages());
    print(fields);
  }

  @Override
  public void printUnreadable(String path, String reason) {
    Map<String, Object> fields = newLineFields("unreadable");
    fields.put("path", path);
    fields.put("why", reason);
    print(fields);
  }

  @Override
  public void printUnsupported(String path, String reason) {
    Map<String, Object> fields = newLineFields("unsupported");
    fields.put("path", path);
    fields.put("why", reason);
    print(fields);
  }

  @Override
  public void printTotal(InspectionOutput.Total total) {
    Map<String, Object> fields = newLineFields("total");
    fields.put("logs", total.logs());
    fields.put("entries", total.entries());
    fields.put("bytes", total.bytes());
    fields.put("millis", NANOSECONDS.toMillis(total.elapsedNanos()));
    fields.put("megabytesPerSecond", total.bytes() * 1_000 / Math.max(1, total.elapsedNanos()));
    fields.put("damages", total.damages());
    fields.put("unsupported", total.unsupportedDirectories() + total.unsupportedLogs());
    print(fields);
  }
}
