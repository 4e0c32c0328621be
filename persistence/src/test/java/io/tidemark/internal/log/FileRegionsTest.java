package io.tidemark.internal.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.record.FileRegion;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.storage.log.DamagedLogException;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Batches that are sent from their files. */
class FileRegionsTest {
  private static final long SEED = Seeds.fromProperty("tidemark.regions.seed");
  private static final String ID = "log";

  private final Random random = new Random(SEED);
  private LogState state = LogState.EMPTY;
  private SegmentLogFixture files;
  private BatchReader reader;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    System.out.println("-Dtidemark.regions.seed=" + SEED);
    files = new SegmentLogFixture(directory);
    reader = new BatchReader(files.logs(), ID);
  }

  private void add(LogEvent event) throws IOException {
    state = state.apply(event);
    LogFixtures.write(files.log(ID), state.sequenceNr(), event);
  }

  private void append(int batches, int bytes) throws IOException {
    add(
        new LogEvent.BatchesAppended(
            RecordBatches.join(
                IntStream.range(0, batches)
                    .mapToObj(
                        i ->
                            RecordBatch.at(
                                LogFixtures.largeBatch(1, state.endOffset() + i, bytes), 0))
                    .toList()),
            0));
  }

  private List<FileRegion> locateAll() throws IOException {
    return reader.locate(state, 0, state.endOffset(), 1 << 20);
  }

  /** To a target that takes a random part each time. */
  private ByteBuffer send(List<FileRegion> regions) throws IOException {
    ByteBuffer sent = ByteBuffer.allocate(FileRegion.totalBytes(regions));
    for (int done = 0; done < sent.capacity(); ) {
      done +=
          FileRegion.transfer(
              regions,
              done,
              (file, position, count) ->
                  file.read(
                      sent.limit(
                          sent.position() + (int) Math.min(count, random.nextInt(8) * 10_000)),
                      position));
    }
    return sent.flip();
  }

  @Test
  void file_regions_have_the_same_bytes_as_a_read_even_after_truncations() throws IOException {
    for (int i = 0; i < 30; i++) {
      append(2 + random.nextInt(3), 15_000 + random.nextInt(40_000));
      if (random.nextInt(3) == 0) {
        add(new LogEvent.LogTruncated(state.endOffset() - 1));
      }
    }
    for (long from = 0; from < state.endOffset(); from++) {
      long limit = 1 + random.nextLong(from, state.endOffset());
      int maxBytes = 120_000 + random.nextInt(1 << 20);
      assertEquals(
          reader.read(state, from, limit, maxBytes),
          send(reader.locate(state, from, limit, maxBytes)));
    }
  }

  @Test
  void reading_a_batch_again_by_offset_detects_new_damage() throws IOException {

    append(1, 200_000);
    reader.randomAccess(state).batchAt(0);

    SegmentLogFixture.damage(files.segments(ID).get(0), 150_000);

    assertThrows(DamagedLogException.class, () -> reader.randomAccess(state).batchAt(0));
  }

  @Test
  void small_events_are_read_instead_of_sent_as_file_regions() throws IOException {
    for (int i = 0; i < 50; i++) {
      append(1, 100);
    }
    assertEquals(List.of(), locateAll());
  }

  @Test
  void damage_is_found_before_anything_is_sent() throws IOException {
    append(4, 50_000);
    SegmentLogFixture.damage(files.segments(ID).get(0), 150_000);
    assertThrows(DamagedLogException.class, this::locateAll);
  }

  @Test
  void a_truncated_file_fails_the_transfer() throws IOException {
    append(4, 50_000);
    List<FileRegion> regions = locateAll();
    Files.write(files.segments(ID).get(0), new byte[100_000]);
    assertThrows(FileSystemException.class, () -> send(regions));
  }

  @Test
  void file_regions_of_deleted_records_fail_the_transfer_instead_of_sending_later_records()
      throws IOException {
    append(4, 50_000);
    append(4, 50_000);
    List<FileRegion> regions = locateAll();
    SegmentLogFixture.delete(files.log(ID), 1);
    assertEquals(List.of(), locateAll());
    assertThrows(NoSuchFileException.class, () -> send(regions));
  }
}
