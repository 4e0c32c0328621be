package io.tidemark.internal.cli.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.internal.cli.StoredLogs;
import io.tidemark.internal.cli.console.ProgressBar;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogInspectionRunTest {
  private static final InspectionOutput.Range WITH_RECORDS =
      sequenceNumbers(1, Long.MAX_VALUE, /* withRecords= */ true);

  @TempDir static Path written;
  @TempDir Path parent;
  private Path directory;
  private final ByteArrayOutputStream errors = new ByteArrayOutputStream();
  private boolean hasPassed;

  @BeforeAll
  static void write() {
    StoredLogs.write(written.resolve("data"));
  }

  @BeforeEach
  void copy() throws IOException {
    directory = parent.resolve("data");
    try (Stream<Path> files = Files.walk(written.resolve("data"))) {
      for (Path file : (Iterable<Path>) files::iterator) {
        Files.copy(
            file,
            directory.resolve(written.resolve("data").relativize(file)),
            StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
  }

  private static InspectionOutput.Range sequenceNumbers(long from, long to, boolean withRecords) {
    return new InspectionOutput.Range(
        from,
        to,
        /* byOffset= */ false,
        /* fromOffset= */ 0,
        /* toOffset= */ Long.MAX_VALUE,
        withRecords);
  }

  private static InspectionOutput.Range recordAt(long offset) {
    return new InspectionOutput.Range(
        /* from= */ 1,
        /* to= */ Long.MAX_VALUE,
        /* byOffset= */ true,
        offset,
        offset,
        /* records= */ true);
  }

  private String run(
      InspectionOutput.Task task, InspectionOutput.Range range, boolean json, String... ids)
      throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    InspectionOutput output = json ? new JsonInspectionOutput(out) : new TextInspectionOutput(out);
    ProgressBar progress = new ProgressBar(new PrintStream(errors, true), false);
    hasPassed =
        new LogInspectionRun(task, range, new LogFilter(List.of(ids), List.of()), output, progress)
            .inspect(List.of(directory));
    return StoredLogs.normalize(bytes.toString(StandardCharsets.UTF_8), directory);
  }

  private static String afterIdentity(String output) {
    assertTrue(output.startsWith(IDENTITY), output);
    return output.substring(IDENTITY.length());
  }

  private String text(InspectionOutput.Task task, InspectionOutput.Range range, String... ids)
      throws IOException {
    return run(task, range, false, ids);
  }

  private List<JsonNode> json(
      InspectionOutput.Task task, InspectionOutput.Range range, String... ids) throws IOException {
    List<JsonNode> lines = new ArrayList<>();
    for (String line : run(task, range, true, ids).lines().toList()) {
      lines.add(new ObjectMapper().readTree(line));
    }
    return lines;
  }

  private Path segment() throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("journal/orders-0%401"))) {
      return files.filter(it -> it.toString().endsWith(".seg")).findFirst().orElseThrow();
    }
  }

  private void flip(Path file, long position) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[(int) position] ^= 0x10;
    Files.write(file, bytes);
  }

  private static final String IDENTITY =
      "DIR: formatVersion 12, directoryId 00000000-0000-0000-0000-000000000000, closed\n";

  @Test
  void log_list_prints_one_line_per_persistence_id() throws IOException {
    assertEquals(
"""
sequence numbers      offsets                epoch    entries snapshots        bytes  persistence id
1..3                  -                          -          3         1        65536  "cart|\\u001b[2J"
1..4                  0..2                       4          4         1        65536  "orders-0@1"
""",
        afterIdentity(text(InspectionOutput.Task.LIST, InspectionOutput.Range.ALL)));
    assertTrue(hasPassed);
    assertEquals("", errors.toString());
  }

  @Test
  void a_dump_shows_batches_records_and_the_leader_epoch_checkpoint() throws IOException {
    assertEquals(
"""

persistence id "orders-0@1"
snapshot 4 at TIME, SIZE bytes, serializer 7216001 manifest "S"
1 at TIME in 0000000000000000001.seg:64 leader-epoch-started epoch 0 startOffset 0, 18 bytes
2 at TIME in 0000000000000000001.seg:176 batches-appended highWatermark 0, 122 bytes
  batch offsets 0..1 epoch 0 producer 9/1 sequence 5..6 records 2 bytes 100 codec none crc ok
    0 at 2023-11-14T22:13:20Z key "key" value "two\\u000acups"
    1 at 2023-11-14T22:13:20.001Z key null value 0xff7f headers "source"="shop"
3 at TIME in 0000000000000000001.seg:392 leader-epoch-started epoch 4 startOffset 2, 18 bytes
4 at TIME in 0000000000000000001.seg:504 batches-appended highWatermark 2, 111 bytes
  batch offsets 2..2 epoch 4 producer -1/-1 sequence -1..-1 records 1 bytes 89 codec gzip crc ok
    2 at 2023-11-14T22:13:20.002Z key "k" value null
log start offset 0, log end offset 3, high watermark 2
leader-epoch-checkpoint
0
2
0 0
4 2
""",
        afterIdentity(text(InspectionOutput.Task.DUMP, WITH_RECORDS, StoredLogs.REPLICATED)));
  }

  @Test
  void a_dump_shows_ordinary_events_and_snapshots_by_serializer_and_manifest() throws IOException {
    assertEquals(
"""

persistence id "cart|\\u001b[2J"
snapshot 2 at TIME, 44 bytes, serializer 20 manifest ""
1 at TIME in 0000000000000000001.seg:64 event of serializer 20 manifest "", 3 bytes
2 at TIME in 0000000000000000001.seg:160 event of serializer 20 manifest "", 4 bytes
3 at TIME in 0000000000000000001.seg:256 event of serializer 20 manifest "", 5 bytes
""",
        afterIdentity(text(InspectionOutput.Task.DUMP, WITH_RECORDS, StoredLogs.ORDINARY)));
  }

  @Test
  void a_dump_respects_a_range_of_sequence_numbers_or_offsets() throws IOException {
    InspectionOutput.Range second = sequenceNumbers(2, 3, /* withRecords= */ false);
    InspectionOutput.Range offsetOne = recordAt(1);

    assertEquals(
        List.of(2L, 3L),
        json(InspectionOutput.Task.DUMP, second, StoredLogs.REPLICATED).stream()
            .filter(it -> it.get("type").asText().equals("entry"))
            .map(it -> it.get("sequenceNr").asLong())
            .toList());
    List<JsonNode> entries =
        json(InspectionOutput.Task.DUMP, offsetOne).stream()
            .filter(it -> !it.get("type").asText().matches("directory|log"))
            .toList();
    assertEquals(1, entries.size(), entries::toString);
    JsonNode records = entries.get(0).get("batches").get(0).get("records");
    assertEquals(1, records.size());
    assertEquals(1, records.get(0).get("offset").asInt());
    assertEquals("/38=", records.get(0).get("valueBase64").asText());
    assertTrue(records.get(0).get("key").isNull());
    assertEquals("source", records.get(0).get("headers").get(0).get("key").asText());
  }

  @Test
  void a_json_dump_has_one_line_per_directory_snapshot_entry_and_log() throws IOException {
    List<JsonNode> lines = json(InspectionOutput.Task.DUMP, InspectionOutput.Range.ALL);

    assertEquals(
        "directory snapshot entry entry entry log snapshot entry entry entry entry log",
        String.join(" ", lines.stream().map(it -> it.get("type").asText()).toList()));
    assertEquals("closed", lines.get(0).get("use").asText());
    assertEquals(StoredLogs.ORDINARY, lines.get(1).get("persistenceId").asText());
    JsonNode batch = lines.get(8).get("batches").get(0);
    assertEquals(9, batch.get("producerId").asInt());
    assertTrue(batch.get("crcOk").asBoolean());
    JsonNode log = lines.get(11);
    assertEquals(3, log.get("logEndOffset").asInt());
    assertEquals(4, log.get("leaderEpochs").get(1).get("epoch").asInt());
    assertEquals(0, log.get("damages").size());
  }

  @Test
  void verify_reports_the_amount_read_and_the_speed() throws IOException {
    String printed = text(InspectionOutput.Task.VERIFY, InspectionOutput.Range.ALL);

    assertEquals(IDENTITY + "2 persistence ids, 7 entries, 0.1 MB in SECONDS: ok\n", printed);
    JsonNode total = json(InspectionOutput.Task.VERIFY, InspectionOutput.Range.ALL).get(3);
    assertEquals("total", total.get("type").asText());
    assertEquals(131_072, total.get("bytes").asInt());
    assertEquals(0, total.get("damages").asInt());
  }

  @Test
  void the_first_damaged_entry_is_reported_with_file_position_and_sequence_number()
      throws IOException {
    flip(segment(), 260);

    String printed = text(InspectionOutput.Task.VERIFY, InspectionOutput.Range.ALL);

    assertFalse(hasPassed);
    assertTrue(
        printed.contains(
            "\"orders-0@1\": DAMAGED at sequence number 2,"
                + " DIR/journal/orders-0%401/0000000000000000001.seg at position 176: "),
        printed);
    assertTrue(printed.contains("\"orders-0@1\": a broker replaces a replica's log"), printed);
    assertTrue(printed.endsWith(": 1 DAMAGED\n"), printed);
    JsonNode log =
        json(InspectionOutput.Task.LIST, InspectionOutput.Range.ALL, StoredLogs.REPLICATED).get(1);
    assertEquals(1, log.get("highestSequenceNr").asInt());
    assertEquals(2, log.get("damages").get(0).get("sequenceNr").asInt());
    assertEquals(176, log.get("damages").get(0).get("position").asInt());
  }

  @Test
  void verify_reports_a_corrupt_snapshot_and_a_journal_folder_with_an_unknown_persistence_id()
      throws IOException {
    Path snapshots = directory.resolve("snapshots/cart%7c%1b%5b2%4a");
    try (Stream<Path> files = Files.list(snapshots)) {
      flip(files.findFirst().orElseThrow(), 42);
    }
    Files.move(directory.resolve("journal/orders-0%401"), directory.resolve("journal/=lost"));

    String printed = text(InspectionOutput.Task.VERIFY, InspectionOutput.Range.ALL);

    assertFalse(hasPassed);
    assertTrue(printed.contains("0000000000000000002-"), printed);
    assertTrue(
        printed.contains("DIR/journal/=lost: DAMAGED: the persistence id is not known"), printed);
    assertTrue(printed.contains("a snapshot beyond the end of the log"), printed);
    assertTrue(printed.endsWith(": 3 DAMAGED\n"), printed);
  }

  @Test
  void verify_passes_but_reports_a_torn_write_and_an_unclean_shutdown() throws IOException {
    Files.delete(directory.resolve("clean-shutdown"));
    byte[] bytes = Files.readAllBytes(segment());
    bytes[800] = 1;
    Files.write(segment(), bytes);

    String printed = text(InspectionOutput.Task.VERIFY, InspectionOutput.Range.ALL);

    assertTrue(hasPassed, printed);
    assertTrue(printed.contains("bytes behind sequence number 4 are an unfinished write"), printed);
    assertTrue(errors.toString().contains("was not closed by its last user"), errors::toString);
  }

  @Test
  void an_unsupported_feature_level_fails_the_run_but_is_not_damage() throws IOException {
    Path meta = directory.resolve("meta.properties");
    // The checksum is optional, and would not match the new lines.
    String lines = Files.readString(meta).replaceAll("(?m)^(checksum|feature).*\n", "");
    Files.writeString(meta, lines + "feature.level=99\nfeature.level.since=9.0.0\n");

    String printed = text(InspectionOutput.Task.VERIFY, InspectionOutput.Range.ALL);

    assertFalse(hasPassed);
    assertFalse(printed.contains("DAMAGED"), printed);
    assertTrue(printed.contains("is at feature level 99. Run Tidemark 9.0.0"), printed);
    assertTrue(printed.endsWith(": 1 directory not read\n"), printed);
    List<JsonNode> json = json(InspectionOutput.Task.VERIFY, InspectionOutput.Range.ALL);
    assertEquals("unsupported", json.get(0).get("type").asText());
    assertEquals(0, json.get(1).get("damages").asInt());
    assertEquals(1, json.get(1).get("unsupported").asInt());
  }

  @Test
  void a_directory_with_a_newer_format_version_is_reported_as_not_read_instead_of_damaged()
      throws IOException {
    Path meta = directory.resolve("meta.properties");
    Files.writeString(
        meta, Files.readString(meta).replaceFirst("format.version=.*", "format.version=99"));

    String printed = text(InspectionOutput.Task.VERIFY, InspectionOutput.Range.ALL);

    assertFalse(hasPassed);
    assertTrue(printed.contains("format version 99"), printed);
    assertFalse(printed.contains("DAMAGED"), printed);
    assertTrue(printed.endsWith(": 1 directory not read\n"), printed);
  }

  @Test
  void a_segment_with_a_newer_format_version_is_reported_as_not_read_instead_of_damaged()
      throws IOException {
    raiseFormatVersion(segment(), /* checksumPosition= */ 60, /* checksummedEnd= */ 64);

    assertOneLogNeedsLaterRelease();
  }

  @Test
  void a_snapshot_with_a_newer_format_version_is_reported_as_not_read_instead_of_damaged()
      throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("snapshots/cart%7c%1b%5b2%4a"))) {
      Path snapshot = files.findFirst().orElseThrow();
      raiseFormatVersion(snapshot, /* checksumPosition= */ 36, (int) Files.size(snapshot));
    }

    assertOneLogNeedsLaterRelease();
  }

  /** Gives a file format version 99 and a matching checksum, as a later release would write it. */
  private static void raiseFormatVersion(Path file, int checksumPosition, int checksummedEnd)
      throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).putInt(4, 99);
    int afterChecksum = checksumPosition + Integer.BYTES;
    CRC32C crc = new CRC32C();
    crc.update(bytes.array(), 0, checksumPosition);
    crc.update(bytes.array(), afterChecksum, checksummedEnd - afterChecksum);
    Files.write(file, bytes.putInt(checksumPosition, (int) crc.getValue()).array());
  }

  private void assertOneLogNeedsLaterRelease() throws IOException {
    String printed = text(InspectionOutput.Task.VERIFY, InspectionOutput.Range.ALL);

    assertFalse(hasPassed);
    assertFalse(printed.contains("DAMAGED"), printed);
    assertFalse(printed.contains("restore any other log"), printed);
    assertTrue(printed.contains("has version 99"), printed);
    assertTrue(printed.contains("It is not damaged; run that release"), printed);
    assertTrue(printed.endsWith(": 1 log not read\n"), printed);
  }
}
