package io.tidemark.internal.backup.archive.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.Compression;
import io.tidemark.internal.backup.archive.ObjectPrefetcher;
import io.tidemark.internal.backup.archive.ObjectUpload;
import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.LogSummary;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.ObjectTrailer;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.TransactionMarker;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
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
  void an_object_of_the_first_release_stays_readable() throws IOException {
    PartitionFolder folder = new PartitionFolder(new DirectoryObjectStore(FROZEN), "");

    ArchivedObject object = ArchivedObject.open(folder, ObjectName.parse(NAME));

    assertEquals(upload(new DirectoryObjectStore(dir)).trailer(), object.trailer());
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
  void reading_an_oversized_object_reports_it_as_damaged() throws IOException {
    ArchivedObject object = upload(new DirectoryObjectStore(dir));
    PartitionFolder folder = object.folder();
    try (var file = new RandomAccessFile(dir.resolve(NAME).toFile(), "rw")) {
      file.setLength(3L << 30);
    }

    List.<Runnable>of(
            () -> ArchivedObject.open(folder, object.name()),
            () -> ObjectPrefetcher.Threads.NONE.open(folder, List.of(object.name())).next(),
            () -> folder.get(object.name(), 0, Integer.MAX_VALUE))
        .forEach(read -> assertThatThrownBy(read::run).hasMessageContaining("is damaged"));
  }

  private ArchivedObject reopenedWith(int rangeBytes) {
    ArchivedObject object = upload(new DirectoryObjectStore(dir));
    var range =
        new ObjectTrailer.Range(/* endOffset= */ 1, /* position= */ 0, rangeBytes, /* crc= */ 0);
    var trailer =
        new ObjectTrailer(
            List.of(range),
            /* tombstonesRemovedBelow= */ 0,
            new LogSummary(/* endOffset= */ 1, object.name().epoch(), ProducerStates.EMPTY),
            /* earliestState= */ null);
    object.folder().put(object.name(), List.of(inTransaction, trailer.encode()));
    return ArchivedObject.open(object.folder(), object.name());
  }

  @Test
  void an_object_whose_index_has_a_forged_range_size_is_reported_as_damaged() {
    assertThatThrownBy(() -> reopenedWith(/* rangeBytes= */ Integer.MAX_VALUE))
        .hasMessageContaining("is damaged");
  }

  @Test
  void an_object_trailer_that_is_larger_than_the_first_download_is_read_completely() {
    int count = 60_000;
    var name =
        new ObjectName(
            /* endOffset= */ count,
            /* firstOffset= */ 0,
            /* epoch= */ 3,
            /* maxTimestamp= */ 0,
            /* uploadedAtMs= */ 0,
            /* batchBytes= */ count,
            /* base= */ null);
    var trailer =
        new ObjectTrailer(
            IntStream.range(0, count)
                .mapToObj(i -> new ObjectTrailer.Range(i + 1, i, /* bytes= */ 1, /* crc= */ 0))
                .toList(),
            /* tombstonesRemovedBelow= */ 0,
            new LogSummary(count, name.epoch(), ProducerStates.EMPTY),
            /* earliestState= */ null);
    PartitionFolder folder = new PartitionFolder(new DirectoryObjectStore(dir), "");
    folder.put(name, List.of(ByteBuffer.allocate(count), trailer.encode()));

    assertThat(trailer.encode().remaining()).isGreaterThan(1 << 20);
    assertEquals(trailer, ArchivedObject.open(folder, name).trailer());
  }

  @Test
  void an_object_from_an_older_build_is_rejected_but_not_reported_as_damaged() {
    ArchivedObject object = upload(new DirectoryObjectStore(dir));
    ByteBuffer older = object.trailer().encode().put(Integer.BYTES, (byte) 1);
    older.putInt(0, Crc32cCombiner.checksum(older, Integer.BYTES, older.limit()));
    object.folder().put(object.name(), List.of(inTransaction, older));

    assertThatThrownBy(() -> ArchivedObject.open(object.folder(), object.name()))
        .hasMessageContainingAll("format version 1", "Restore it with the build that wrote it")
        .isInstanceOfSatisfying(
            ObjectStoreException.class, it -> assertThat(it.isMissingOrDamaged()).isFalse());
  }
}
