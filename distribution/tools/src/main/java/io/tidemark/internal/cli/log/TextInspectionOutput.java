package io.tidemark.internal.cli.log;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.Header;
import io.tidemark.internal.inspect.InspectedEntry;
import io.tidemark.internal.inspect.InspectedSnapshot;
import io.tidemark.internal.inspect.LogInspectionReport;
import io.tidemark.internal.inspect.LogInspectionReport.Damaged;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.text.EscapingPrinter;
import io.tidemark.internal.text.UntrustedText;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Prints the output of {@code tidemark log}, which inspects a node's storage directory, as
 * human-readable tables and lines. It escapes control characters, so that stored data cannot send
 * commands to the terminal.
 */
final class TextInspectionOutput implements InspectionOutput {
  private static final int MAX_VALUE_BYTES = 1_000;
  private static final String ROW_FORMAT = "%-21s %-21s %6s %10s %9s %12s  %s%n";

  private final EscapingPrinter out;
  private boolean hasPrintedHeader;
  private PartitionNames names = new PartitionNames();

  TextInspectionOutput(PrintStream out) {
    this.out = new EscapingPrinter(out);
  }

  @Override
  public void beginDirectory(
      String path, Map<String, Object> identity, String usageState, PartitionNames names) {
    this.names = names;
    String identityText =
        identity.entrySet().stream()
            .map(it -> it.getKey() + " " + it.getValue())
            .collect(Collectors.joining(", "));
    out.println(path + ": " + identityText + ", " + usageState);
    hasPrintedHeader = false;
  }

  @Override
  public void beginDump(String persistenceId) {
    out.println();
    out.println("persistence id " + formatLogName(persistenceId));
  }

  @Override
  public void printSnapshot(InspectedSnapshot snapshot) {
    String description =
        snapshot.readable()
            ? "serializer " + snapshot.serializerId() + " manifest " + quote(snapshot.manifest())
            : "DAMAGED";
    out.printf(
        "snapshot %s at %s, %s bytes, %s%n",
        snapshot.sequenceNr(),
        Instant.ofEpochMilli(snapshot.timestamp()),
        snapshot.bytes(),
        description);
  }

  @Override
  public void printEntry(
      InspectedEntry entry, List<RecordBatch> batches, InspectionOutput.Range range) {
    String description = entry.event();
    if (description.isEmpty()) {
      description =
          "event of serializer " + entry.serializerId() + " manifest " + quote(entry.manifest());
    }
    String fields =
        entry.fields().entrySet().stream()
            .map(field -> " " + field.getKey() + " " + escape(String.valueOf(field.getValue())))
            .collect(Collectors.joining());
    out.printf(
        "%s at %s in %s:%s %s%s, %s bytes%n",
        entry.sequenceNr(),
        Instant.ofEpochMilli(entry.timestamp()),
        Path.of(entry.file()).getFileName(),
        entry.position(),
        description,
        fields,
        entry.payloadBytes());
    for (RecordBatch batch : batches) {
      printBatch(batch);
      if (range.records()) {
        printRecords(batch, range);
      }
    }
  }

  private void printBatch(RecordBatch batch) {
    out.printf(
        "  batch offsets %s..%s epoch %s producer %s/%s sequence %s..%s records %s bytes %s codec"
            + " %s crc %s%n",
        batch.baseOffset(),
        batch.lastOffset(),
        batch.leaderEpoch(),
        batch.producerId(),
        batch.producerEpoch(),
        batch.baseSequence(),
        batch.lastSequence(),
        batch.recordCount(),
        batch.sizeInBytes(),
        codecName(batch),
        batch.checksumMatches() ? "ok" : "WRONG");
  }

  /** Returns the name of the batch's compression codec, or "unknown" if its header names none. */
  static String codecName(RecordBatch batch) {
    try {
      return batch.compression().name().toLowerCase(Locale.ROOT);
    } catch (CorruptRecordException e) {
      return "unknown";
    }
  }

  private void printRecords(RecordBatch batch, InspectionOutput.Range range) {
    try {
      for (Iterator<Record> records = range.recordsOf(batch).iterator(); records.hasNext(); ) {
        Record record = records.next();
        StringBuilder headers = new StringBuilder();
        for (Header header : record.headers()) {
          headers
              .append(' ')
              .append(quote(header.key()))
              .append('=')
              .append(formatBytes(header.value()));
        }
        out.printf(
            "    %s at %s key %s value %s%s%n",
            record.offset(),
            Instant.ofEpochMilli(record.timestamp()),
            formatBytes(record.key()),
            formatBytes(record.value()),
            headers.isEmpty() ? "" : " headers" + headers);
      }
    } catch (CorruptRecordException e) {
      out.println("    unreadable: " + escape(String.valueOf(e.getMessage())));
    }
  }

  @Override
  public void printReport(LogInspectionReport report, InspectionOutput.Task task) {
    if (task == InspectionOutput.Task.LIST) {
      printRow(report);
    } else if (task == InspectionOutput.Task.DUMP) {
      report.offsets().ifPresent(this::printOffsetsAndEpochs);
    }
    if (report.unfinishedBytes() > 0) {
      out.printf(
          "%s: %s bytes behind sequence number %s are an unfinished write, which the next start"
              + " truncates%n",
          formatLogName(report.persistenceId()),
          report.unfinishedBytes(),
          report.highestSequenceNr());
    }
    if (report.writeAheadWrites() > 0) {
      out.printf(
          "%s: %s records wait in write-ahead files; the next start writes them to the log%n",
          formatLogName(report.persistenceId()), report.writeAheadWrites());
    }
    for (Damaged damaged : report.damages()) {
      out.printf(
          "%s: DAMAGED at sequence number %s, %s at position %s: %s%n",
          formatLogName(report.persistenceId()),
          damaged.sequenceNr(),
          damaged.file(),
          damaged.position(),
          escape(damaged.what()));
    }
    if (!report.damages().isEmpty()) {
      out.printf(
          "%s: a broker replaces a replica's log as soon as another replica is in sync; restore any"
              + " other log from a copy of the directory%n",
          formatLogName(report.persistenceId()));
    }
  }

  /** Returns the quoted persistence ID, preceded by the partition's name if that is known. */
  private String formatLogName(String persistenceId) {
    String id = quote(persistenceId);
    return names.nameOf(persistenceId).map(name -> escape(name) + " (" + id + ")").orElse(id);
  }

  /**
   * Prints a log's table row. The persistence ID comes last, so that a long ID cannot misalign the
   * other columns.
   */
  private void printRow(LogInspectionReport report) {
    if (!hasPrintedHeader) {
      out.printf(
          ROW_FORMAT,
          "sequence numbers",
          "offsets",
          "epoch",
          "entries",
          "snapshots",
          "bytes",
          "persistence id");
      hasPrintedHeader = true;
    }
    String sequenceNumbers =
        report.entries() == 0
            ? "none"
            : report.deletedToSequenceNr() + 1 + ".." + report.highestSequenceNr();
    String offsets =
        report.offsets().map(o -> o.startOffset() + ".." + (o.endOffset() - 1)).orElse("-");
    String epoch =
        report
            .offsets()
            .filter(o -> !o.epochs().isEmpty())
            .map(o -> String.valueOf(o.epochs().get(o.epochs().size() - 1).epoch()))
            .orElse("-");
    out.printf(
        ROW_FORMAT,
        sequenceNumbers,
        report
            .offsets()
            .filter(o -> o.startOffset() == o.endOffset())
            .map(o -> "none")
            .orElse(offsets),
        epoch,
        report.entries(),
        report.snapshots(),
        report.bytes(),
        formatLogName(report.persistenceId()));
  }

  /**
   * Prints the log's offsets, and its leader epochs in the format of Kafka's
   * leader-epoch-checkpoint file.
   */
  private void printOffsetsAndEpochs(LogInspectionReport.Offsets offsets) {
    out.printf(
        "log start offset %s, log end offset %s, high watermark %s%n",
        offsets.startOffset(), offsets.endOffset(), offsets.highWatermark());
    if (offsets.compactedEndOffset() > 0) {
      out.println(
          "compaction may have removed records below offset " + offsets.compactedEndOffset());
    }
    out.println("leader-epoch-checkpoint");
    out.println(0);
    out.println(offsets.epochs().size());
    offsets.epochs().forEach(it -> out.println(it.epoch() + " " + it.startOffset()));
  }

  @Override
  public void printUnreadable(String path, String reason) {
    out.println(path + ": DAMAGED: " + escape(reason));
  }

  @Override
  public void printUnsupported(String path, String reason) {
    out.println(path + ": not read: " + escape(reason));
  }

  @Override
  public void printTotal(InspectionOutput.Total total) {
    double megabytes = total.bytes() / 1e6;
    double seconds = total.elapsedNanos() / (double) SECONDS.toNanos(1);
    out.printf(
        "%d persistence ids, %d entries, %.1f MB in %.2f s (%.0f MB/s): %s%n",
        total.logs(),
        total.entries(),
        megabytes,
        seconds,
        megabytes / seconds,
        formatVerdict(total));
  }

  /** Returns "ok", or says how much is damaged or was not read. */
  private static String formatVerdict(InspectionOutput.Total total) {
    StringJoiner findings = new StringJoiner(", ").setEmptyValue("ok");
    if (total.damages() > 0) {
      findings.add(total.damages() + " DAMAGED");
    }
    if (total.unsupportedDirectories() > 0) {
      findings.add(
          total.unsupportedDirectories()
              + (total.unsupportedDirectories() == 1 ? " directory" : " directories")
              + " not read");
    }
    if (total.unsupportedLogs() > 0) {
      findings.add(
          total.unsupportedLogs()
              + (total.unsupportedLogs() == 1 ? " log" : " logs")
              + " not read");
    }
    return findings.toString();
  }

  /**
   * Formats the bytes as quoted text if they are valid UTF-8, and otherwise in hexadecimal. Long
   * values are truncated.
   */
  private static String formatBytes(@Nullable ByteBuffer bytes) {
    if (bytes == null) {
      return "null";
    }
    ByteBuffer shown = bytes.slice(bytes.position(), Math.min(bytes.remaining(), MAX_VALUE_BYTES));
    String more =
        bytes.remaining() > MAX_VALUE_BYTES ? "... (" + bytes.remaining() + " bytes)" : "";
    try {
      return quote(StandardCharsets.UTF_8.newDecoder().decode(shown.duplicate()).toString()) + more;
    } catch (CharacterCodingException e) {
      byte[] copy = new byte[shown.remaining()];
      shown.get(copy);
      return "0x" + HexFormat.of().formatHex(copy) + more;
    }
  }

  private static String quote(String text) {
    return '"' + escape(text).replace("\"", "\\\"") + '"';
  }

  /** Escapes backslashes and control characters. */
  private static String escape(String text) {
    return UntrustedText.escape(text.replace("\\", "\\\\"));
  }
}
