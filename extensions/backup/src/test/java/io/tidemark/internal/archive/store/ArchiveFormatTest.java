package io.tidemark.internal.archive.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.Compression;
import io.tidemark.internal.archive.CoveringObjects;
import io.tidemark.internal.archive.ObjectPrefetcher;
import io.tidemark.internal.archive.ObjectUpload;
import io.tidemark.internal.archive.format.ArchivedObject;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.ObjectTrailer;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.AbortedTransactionIndex;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.TransactionMarker;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiveFormatTest {
  private static final String NAME = "0000000000000000001-0000000000000000000-3-500-900-69.log";
  private static final Path FROZEN = Path.of("src/test/resources/formats/archive");

  @TempDir private Path dir;
  private final ByteBuffer inTransaction = inTransaction();
  private final LogState log =
      LogState.EMPTY
          .apply(new LogEvent.BatchesAppended(inTransaction, 0))
          .apply(
              new LogEvent.BatchesAppended(
                  ParsedBatches.parseAndAssignOffsets(
                      new TransactionMarker(
                              /* producerId= */ 7,
                              /* producerEpoch= */ (short) 0,
                              /* commit= */ false,
                              /* coordinatorEpoch= */ 0)
                          .toBatch(600)
                          .buffer(),
                      1,
                      3),
                  2));

  private static ByteBuffer inTransaction() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    builder.append(500, null, ByteBuffer.wrap(new byte[] {1}), List.of());
    return ParsedBatches.parseAndAssignOffsets(
        builder.setProducer(7, (short) 0, 0).buildTransactional(), 0, 3);
  }

  /** Returns the name of an object that was uploaded at the time of its newest record. */
  private static ObjectName objectCovering(
      long firstOffset, long endOffset, long timeMs, int batchBytes) {
    return new ObjectName(
        endOffset, firstOffset, /* epoch= */ 1, timeMs, timeMs, batchBytes, /* base= */ null);
  }

  private ArchivedObject upload(ObjectStore store) {
    return new ObjectUpload(
            log,
            /* fromOffset= */ 0,
            /* limitOffset= */ 1,
            ProducerStates.EMPTY,
            /* base= */ null,
            /* maxBytes= */ 1 << 10)
        .run((from, limit, bytes) -> inTransaction, new PartitionFolder(store, ""), 900);
  }

  @Test
  void an_object_of_the_first_version_stays_readable() throws IOException {
    if ("write".equals(System.getProperty("tidemark.formats"))) {
      upload(new DirectoryObjectStore(FROZEN));
    }
    PartitionFolder folder = new PartitionFolder(new DirectoryObjectStore(FROZEN), "");

    ArchivedObject object = ArchivedObject.open(folder, ObjectName.parse(NAME));

    assertEquals(upload(new DirectoryObjectStore(dir)).trailer(), object.trailer());
    assertEquals(
        List.of(
            new AbortedTransactionIndex.Entry(
                /* producerId= */ 7,
                /* firstOffset= */ 0,
                /* markerOffset= */ 1,
                /* lastStableOffset= */ 2)),
        object.trailer().aborted().entries());
    assertEquals(0, object.trailer().state().producers().transactions().firstOpenOffset());
    assertEquals(inTransaction, object.readRange(0));
    assertEquals(inTransaction, ByteBuffer.wrap(Files.readAllBytes(FROZEN.resolve(NAME)), 0, 69));
  }

  @Test
  void object_names_survive_a_round_trip_and_malformed_names_parse_to_null() {
    ObjectName part =
        new ObjectName(
            /* endOffset= */ 9,
            /* firstOffset= */ 2,
            /* epoch= */ 3,
            /* maxTimestamp= */ 4,
            /* uploadedAtMs= */ 5,
            /* batchBytes= */ 6,
            new ObjectName.Base(/* endOffset= */ 10, /* leaderEpoch= */ 7, /* compactedAtMs= */ 8));

    assertEquals(part, ObjectName.parse(part.toString()));
    assertNull(ObjectName.parse("notes.txt"));
    assertNull(ObjectName.parse(NAME.replace("-69", "-069")));
    assertNull(ObjectName.parse(NAME.replace("-69", "-69_5-0")));
    assertNull(ObjectName.parse(NAME.replace("-69", "-99999999999")));
  }

  @Test
  void retention_counts_the_offsets_of_overlapping_objects_once() {
    CoveringObjects cover =
        new CoveringObjects(
            0,
            30,
            List.of(
                objectCovering(0, 10, /* timeMs= */ 1, /* batchBytes= */ 100),
                objectCovering(10, 20, /* timeMs= */ 2, /* batchBytes= */ 100),
                objectCovering(11, 30, /* timeMs= */ 3, /* batchBytes= */ 190)));

    assertEquals(
        10,
        cover.startAfterRetention(
            /* logStartOffset= */ 0,
            /* limitOffset= */ 30,
            /* retentionBytes= */ 150,
            /* oldestTimestamp= */ Long.MIN_VALUE));
    assertEquals(
        20,
        cover.startAfterRetention(
            /* logStartOffset= */ 0,
            /* limitOffset= */ 30,
            /* retentionBytes= */ -1,
            /* oldestTimestamp= */ 3));
    assertEquals(
        10,
        cover.startAfterRetention(
            /* logStartOffset= */ 0,
            /* limitOffset= */ 19,
            /* retentionBytes= */ 0,
            /* oldestTimestamp= */ Long.MAX_VALUE));
  }

  @Test
  void reading_or_copying_an_oversized_object_reports_it_as_damaged() throws IOException {
    ArchivedObject object = upload(new DirectoryObjectStore(dir));
    PartitionFolder folder = object.folder();
    try (var file = new RandomAccessFile(dir.resolve(NAME).toFile(), "rw")) {
      file.setLength(3L << 30);
    }

    List.<Runnable>of(
            () -> ArchivedObject.open(folder, object.name()),
            () -> ObjectPrefetcher.Threads.NONE.open(folder, List.of(object.name())).next(),
            () -> folder.copyTo(object.name(), folder),
            () -> folder.get(object.name(), 0, Integer.MAX_VALUE))
        .forEach(read -> assertThatThrownBy(read::run).hasMessageContaining("is damaged"));
    // S3 copies without a read, so the general limit on reads does not protect a copy.
    assertThatThrownBy(() -> folder.copyTo(object.name(), folder))
        .hasMessageContaining("larger than its name and its trailer allow");
  }

  private ArchivedObject reopenedWith(int rangeBytes, int abortedTransactions) {
    ArchivedObject object = upload(new DirectoryObjectStore(dir));
    var aborted =
        LongStream.range(0, abortedTransactions)
            .mapToObj(
                i ->
                    new AbortedTransactionIndex.Entry(
                        i, /* firstOffset= */ 0, i + 1, /* lastStableOffset= */ 0))
            .toList();
    var trailer =
        new ObjectTrailer(
            List.of(
                new ObjectTrailer.Range(
                    /* endOffset= */ 1,
                    /* maxTimestamp= */ 0,
                    /* position= */ 0,
                    rangeBytes,
                    /* crc= */ 0)),
            AbortedTransactionIndex.of(aborted),
            0,
            object.trailer().state(),
            null);
    object.folder().put(object.name(), List.of(inTransaction, trailer.encode()));
    return ArchivedObject.open(object.folder(), object.name());
  }

  @Test
  void an_object_whose_index_has_a_forged_range_size_is_reported_as_damaged() {
    assertThatThrownBy(
            () -> reopenedWith(/* rangeBytes= */ Integer.MAX_VALUE, /* abortedTransactions= */ 0))
        .hasMessageContaining("is damaged");
  }

  @Test
  void an_object_trailer_with_40_000_aborted_transactions_is_read_completely() {
    assertThat(
            reopenedWith(/* rangeBytes= */ 69, /* abortedTransactions= */ 40_000)
                .trailer()
                .aborted()
                .entries())
        .hasSize(40_000);
  }
}
