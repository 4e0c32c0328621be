package io.tidemark.internal.cli.log;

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
 * For people: tables and one line for each thing. Replaces control characters, so that stored data
 * cannot control the terminal.
 */
final class TextInspectionOutput implements InspectionOutput {
  private static final int LONGEST_VALUE = 1_000;
  private static final String ROW = "%-21s %-21s %6s %10s %9s %12s  %s%n";

  private final EscapingPrinter out;
  private boolean headed;
  private PartitionNames names;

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
    headed = false;
  }

  @Override
  public void dump(String persistenceId) {
    out.println();
    out.println("persistence id " + named(persistenceId));
  }

  @Override
  public void snapshot(InspectedSnapshot it) {
    String what =
        it.readable()
            ? "serializer " + it.serializerId() + " manifest " + quoted(it.manifest())
            : "DAMAGED";
    out.printf(
        "snapshot %s at %s, %s bytes, %s%n",
        it.sequenceNr(), Instant.ofEpochMilli(it.timestamp()), it.bytes(), what);
  }

  @Override
  public void entry(InspectedEntry it, List<RecordBatch> batches, InspectionOutput.Range range) {
    String what =
        it.event().isEmpty()
            ? "event of serializer " + it.serializerId() + " manifest " + quoted(it.manifest())
            : it.event();
    String fields =
        it.fields().entrySet().stream()
            .map(field -> " " + field.getKey() + " " + printable(String.valueOf(field.getValue())))
            .collect(Collectors.joining());
    out.printf(
        "%s at %s in %s:%s %s%s, %s bytes%n",
        it.sequenceNr(),
        Instant.ofEpochMilli(it.timestamp()),
        Path.of(it.file()).getFileName(),
        it.position(),
        what,
        fields,
        it.payloadBytes());
    for (RecordBatch batch : batches) {
      batch(batch);
      if (range.records()) {
        records(batch, range);
      }
    }
  }

  private void batch(RecordBatch it) {
    out.printf(
        "  batch offsets %s..%s epoch %s producer %s/%s sequence %s..%s records %s bytes %s codec"
            + " %s crc %s%n",
        it.baseOffset(),
        it.lastOffset(),
        it.leaderEpoch(),
        it.producerId(),
        it.producerEpoch(),
        it.baseSequence(),
        it.lastSequence(),
        it.recordCount(),
        it.sizeInBytes(),
        codec(it),
        it.checksumMatches() ? "ok" : "WRONG");
  }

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
        Record it = all.next();
        StringBuilder headers = new StringBuilder();
        for (Header header : it.headers()) {
          headers
              .append(' ')
              .append(quoted(header.key()))
              .append('=')
              .append(value(header.value()));
        }
        out.printf(
            "    %s at %s key %s value %s%s%n",
            it.offset(),
            Instant.ofEpochMilli(it.timestamp()),
            value(it.key()),
            value(it.value()),
            headers.isEmpty() ? "" : " headers" + headers);
      }
    } catch (CorruptRecordException e) {
      out.println("    unreadable: " + printable(e.getMessage()));
    }
  }

  @Override
  public void report(LogInspectionReport it, InspectionOutput.Task task) {
    if (task == InspectionOutput.Task.LIST) {
      row(it);
    } else if (task == InspectionOutput.Task.DUMP) {
      it.offsets().ifPresent(this::epochs);
    }
    if (it.unfinished() > 0) {
      out.printf(
          "%s: %s bytes behind sequence number %s are an unfinished write, which the next start"
              + " truncates%n",
          named(it.persistenceId()), it.unfinished(), it.highest());
    }
    if (it.waiting() > 0) {
      out.printf(
          "%s: %s records wait in write-ahead files; the next start writes them to the log%n",
          named(it.persistenceId()), it.waiting());
    }
    for (Damaged damaged : it.damages()) {
      out.printf(
          "%s: DAMAGED at sequence number %s, %s at position %s: %s%n",
          named(it.persistenceId()),
          damaged.sequenceNr(),
          damaged.file(),
          damaged.position(),
          printable(damaged.what()));
    }
    if (!it.damages().isEmpty()) {
      out.printf(
          "%s: a broker replaces a replica's log as soon as another replica is in sync; restore any"
              + " other log from a copy of the directory%n",
          named(it.persistenceId()));
    }
  }

  /** The partition's name with its persistence id, or the id alone if it is no partition's. */
  private String named(String persistenceId) {
    String id = quoted(persistenceId);
    return names.of(persistenceId).map(name -> printable(name) + " (" + id + ")").orElse(id);
  }

  /** The persistence id is the last column: it may be long. */
  private void row(LogInspectionReport it) {
    if (!headed) {
      out.printf(
          ROW,
          "sequence numbers",
          "offsets",
          "epoch",
          "entries",
          "snapshots",
          "bytes",
          "persistence id");
      headed = true;
    }
    String numbers = it.entries() == 0 ? "none" : it.deleted() + 1 + ".." + it.highest();
    String offsets = it.offsets().map(o -> o.start() + ".." + (o.end() - 1)).orElse("-");
    String epoch =
        it.offsets()
            .filter(o -> !o.epochs().isEmpty())
            .map(o -> String.valueOf(o.epochs().get(o.epochs().size() - 1).epoch()))
            .orElse("-");
    out.printf(
        ROW,
        numbers,
        it.offsets().filter(o -> o.start() == o.end()).map(o -> "none").orElse(offsets),
        epoch,
        it.entries(),
        it.snapshots(),
        it.bytes(),
        named(it.persistenceId()));
  }

  /** As Kafka's leader-epoch-checkpoint files are. */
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
    double seconds = total.nanos() / 1e9;
    out.printf(
        "%d persistence ids, %d entries, %.1f MB in %.2f s (%.0f MB/s): %s%n",
        total.logs(),
        total.entries(),
        total.bytes() / 1e6,
        seconds,
        total.bytes() / 1e6 / seconds,
        verdict(total));
  }

  private static String verdict(InspectionOutput.Total total) {
    String damaged = total.damages() + " DAMAGED";
    if (total.unsupported() == 0) {
      return total.damages() == 0 ? "ok" : damaged;
    }
    String skipped =
        total.unsupported()
            + (total.unsupported() == 1 ? " directory" : " directories")
            + " not read";
    return total.damages() == 0 ? skipped : damaged + ", " + skipped;
  }

  /** Text when the bytes are text, otherwise hexadecimal; never more than fits a screen. */
  private static String value(ByteBuffer bytes) {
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

  private static String printable(String text) {
    return UntrustedText.escape(text.replace("\\", "\\\\"));
  }
}
