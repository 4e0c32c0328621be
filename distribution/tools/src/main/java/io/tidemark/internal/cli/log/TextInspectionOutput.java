package io.tidemark.internal.cli.log;

import java.util.StringJoiner;
import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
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
import java.util.stream.Collectors;

/**
 * Prints the output of {@code tidemark log}, which inspects a node's storage directory, as
 * human-readable tables and lines. It escapes control characters, so that stored data cannot send
 * commands to the terminal.
 */
final class TextInspectionOutput implements InspectionOutput {
  private static final int LONGEST_VALUE = 1_000;
  private static final String ROW = "%-21s %-21s %6s %10s %9s %12s  %s%n";

  private final EscapingPrinter out;
  private boolean hasPrintedHeader;
  private PartitionNames names = new PartitionNames();

  TextInspectionOutput(PrintStream out) {
    this.out = new EscapingPrinter(out);
  }

  @Override
  public void directory(
      String path, Map<String, Object> identity, String use, PartitionNames names) {
    this.names = names;
    String known =
        identity.entrySet().stream()
            .map(it -> it.getKey() + " " + it.getValue())
            .collect(Collectors.joining(", "));
    out.println(path + ": " + known + ", " + use);
    hasPrintedHeader = false;
  }

  @Override
  public void dump(String persistenceId) {
    out.println();
    out.println("persistence id " + named(persistenceId));
  }

  @Override
  public void snapshot(InspectedSnapshot snapshot) {
    String what =
        snapshot.readable()
            ? "serializer " + snapshot.serializerId() + " manifest " + quoted(snapshot.manifest())
            : "DAMAGED";
    out.printf(
        "snapshot %s at %s, %s bytes, %s%n",
        snapshot.sequenceNr(), Instant.ofEpochMilli(snapshot.timestamp()), snapshot.bytes(), what);
  }

  @Override
  public void entry(InspectedEntry entry, List<RecordBatch> batches, InspectionOutput.Range range) {
    String what = entry.event();
if (what.isEmpty()) { what = "event of serializer "
                + entry.serializerId()
                + " manifest "
                + quoted(entry.manifest())
            ; }
    String fields =
        entry.fields().entrySet().stream()
            .map(field -> " " + field.getKey() + " " + printable(String.valueOf(field.getValue())))
            .collect(Collectors.joining());
    out.printf(
        "%s at %s in %s:%s %s%s, %s bytes%n",
        entry.sequenceNr(),
        Instant.ofEpochMilli(entry.timestamp()),
        Path.of(entry.file()).getFileName(),
        entry.position(),
        what,
        fields,
        entry.payloadBytes());
    for (RecordBatch batch : batches) {
      batch(batch);
      if (range.records()) {
        records(batch, range);
      }
    }
  }

  private void batch(RecordBatch batch) {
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
        codec(batch),
        batch.checksumMatches() ? "ok" : "WRONG");
  }

  /** Returns the name of the batch's compression codec, or "unknown" if its header names none. */
  static String codec(RecordBatch batch) {
    try {
      return batch.compression().name().toLowerCase(Locale.ROOT);
    } catch (CorruptRecordException e) {
      return "unknown";
    }
  }

  private void records(RecordBatch batch, InspectionOutput.Range range) {
    try {
      for (Iterator<Record> all = range.recordsOf(batch).iterator(); all.hasNext(); ) {
        Record record = all.next();
        StringBuilder headers = new StringBuilder();
        for (Header header : record.headers()) {
          headers
              .append(' ')
              .append(quoted(header.key()))
              .append('=')
              .append(value(header.value()));
        }
        out.printf(
            "    %s at %s key %s value %s%s%n",
            record.offset(),
            Instant.ofEpochMilli(record.timestamp()),
            value(record.key()),
            value(record.value()),
            headers.isEmpty() ? "" : " headers" + headers);
      }
    } catch (CorruptRecordException e) {
      out.println("    unreadable: " + printable(String.valueOf(e.getMessage())));
    }
  }

  @Override
  public void report(LogInspectionReport report, InspectionOutput.Task task) {
    if (task == InspectionOutput.Task.LIST) {
      row(report);
    } else if (task == InspectionOutput.Task.DUMP) {
      report.offsets().ifPresent(this::epochs);
    }
    if (report.unfinished() > 0) {
      out.printf(
          "%s: %s bytes behind sequence number %s are an unfinished write, which the next start"
              + " truncates%n",
          named(report.persistenceId()), report.unfinished(), report.highest());
    }
    if (report.waiting() > 0) {
      out.printf(
          "%s: %s records wait in write-ahead files; the next start writes them to the log%n",
          named(report.persistenceId()), report.waiting());
    }
    for (Damaged damaged : report.damages()) {
      out.printf(
          "%s: DAMAGED at sequence number %s, %s at position %s: %s%n",
          named(report.persistenceId()),
          damaged.sequenceNr(),
          damaged.file(),
          damaged.position(),
          printable(damaged.what()));
    }
    if (!report.damages().isEmpty()) {
      out.printf(
          "%s: a broker replaces a replica's log as soon as another replica is in sync; restore any"
              + " other log from a copy of the directory%n",
          named(report.persistenceId()));
    }
  }

  /** Returns the quoted persistence ID, preceded by the partition's name if that is known. */
  private String named(String persistenceId) {
    String id = quoted(persistenceId);
    return names.of(persistenceId).map(name -> printable(name) + " (" + id + ")").orElse(id);
  }

  /**
   * Prints a log's table row. The persistence ID comes last, so that a long ID cannot misalign the
   * other columns.
   */
  private void row(LogInspectionReport report) {
    if (!hasPrintedHeader) {
      out.printf(
          ROW,
          "sequence numbers",
          "offsets",
          "epoch",
          "entries",
          "snapshots",
          "bytes",
          "persistence id");
      hasPrintedHeader = true;
    }
    String numbers =
        report.entries() == 0 ? "none" : report.deleted() + 1 + ".." + report.highest();
    String offsets = report.offsets().map(o -> o.start() + ".." + (o.end() - 1)).orElse("-");
    String epoch =
        report
            .offsets()
            .filter(o -> !o.epochs().isEmpty())
            .map(o -> String.valueOf(o.epochs().get(o.epochs().size() - 1).epoch()))
            .orElse("-");
    out.printf(
        ROW,
        numbers,
        report.offsets().filter(o -> o.start() == o.end()).map(o -> "none").orElse(offsets),
        epoch,
        report.entries(),
        report.snapshots(),
        report.bytes(),
        named(report.persistenceId()));
  }

  /**
   * Prints the log's offsets, and its leader epochs in the format of Kafka's
   * leader-epoch-checkpoint file.
   */
  private void epochs(LogInspectionReport.Offsets offsets) {
    out.printf(
        "log start offset %s, log end offset %s, high watermark %s%n",
        offsets.start(), offsets.end(), offsets.highWatermark());
    if (offsets.cleanedEnd() > 0) {
      out.println("compaction may have removed records below offset " + offsets.cleanedEnd());
    }
    out.println("leader-epoch-checkpoint");
    out.println(0);
    out.println(offsets.epochs().size());
    offsets.epochs().forEach(it -> out.println(it.epoch() + " " + it.startOffset()));
  }

  @Override
  public void unreadable(String path, String why) {
    out.println(path + ": DAMAGED: " + printable(why));
  }

  @Override
  public void unsupported(String path, String why) {
    out.println(path + ": not read: " + printable(why));
  }

  @Override
  public void total(InspectionOutput.Total total) {
    double megabytes = total.bytes() / 1e6;
double seconds = total.nanos() / (double) SECONDS.toNanos(1);
    out.printf(
        "%d persistence ids, %d entries, %.1f MB in %.2f s (%.0f MB/s): %s%n",
        total.logs(),
        total.entries(),
        megabytes,
        seconds,
        megabytes / seconds,
        verdict(total));
  }

  /** Returns "ok", or says how much is damaged or was not read. */
  private static String verdict(InspectionOutput.Total total) {
    StringJoiner findings = new StringJoiner(", ").setEmptyValue("ok");
if (total.damages() > 0) { findings.add(total.damages() + " DAMAGED"); }
if (total.unsupported() > 0) { findings.add(total.unsupported() + (total.unsupported() == 1 ? " directory" : " directories") + " not read"); }
if (total.unsupportedLogs() > 0) { findings.add(total.unsupportedLogs() + (total.unsupportedLogs() == 1 ? " log" : " logs") + " not read"); }
return findings.toString();
  }

  /**
   * Formats the bytes as quoted text if they are valid UTF-8, and otherwise in hexadecimal. Long
   * values are truncated.
   */
  private static String value(@Nullable ByteBuffer bytes) {
    if (bytes == null) {
      return "null";
    }
    ByteBuffer shown = bytes.slice(bytes.position(), Math.min(bytes.remaining(), LONGEST_VALUE));
    String more = bytes.remaining() > LONGEST_VALUE ? "... (" + bytes.remaining() + " bytes)" : "";
    try {
      return quoted(StandardCharsets.UTF_8.newDecoder().decode(shown.duplicate()).toString())
          + more;
    } catch (CharacterCodingException e) {
      byte[] copy = new byte[shown.remaining()];
      shown.get(copy);
      return "0x" + HexFormat.of().formatHex(copy) + more;
    }
  }

  private static String quoted(String text) {
    return '"' + printable(text).replace("\"", "\\\"") + '"';
  }

  /** Escapes backslashes and control characters. */
  private static String printable(String text) {
    return UntrustedText.escape(text.replace("\\", "\\\\"));
  }
}
