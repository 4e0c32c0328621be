package io.tidemark.internal.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Backup;
import io.tidemark.common.Compression;
import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.archive.ObjectPrefetcher;
import io.tidemark.internal.backup.archive.ObjectUpload;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.archive.store.ParallelRequests;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.catalog.BackupLogReader;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.context.BackupHealth;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.continuous.ObjectMergeScheduler;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.BackupCheck;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import io.tidemark.internal.replication.ReplicaEffect;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A quiet log uploads one record at a time, and the controller merges the objects. */
class ManyUploadsTest extends StubBackupPort {
  private static final long INTERVAL_MS = 300_000;
  private static final int UPLOADS_PER_LEADER = 288;
  private static final UUID CLUSTER = new UUID(1, 1);
  private static final PartitionId ID = new PartitionId(new UUID(2, 2), 0);

  private final MemoryStore store = new MemoryStore();
  private final PartitionFolder folder = new BackupCatalog(store).folder(CLUSTER, ID);
  private final AtomicLong requests = new AtomicLong();
  private long rewrittenBytes;
  private long uploadedBytes;
  private Runnable beforeRead = () -> {};
  private final BackupCatalog counted =
      new BackupCatalog(
          new MemoryStore(store) {
            @Override
            public ByteBuffer get(String name, long position, int maxBytes) {
              requests.incrementAndGet();
              beforeRead.run();
              return super.get(name, position, maxBytes);
            }

            @Override
            public List<String> list(String in, String after, int limit) {
              List<String> names = super.list(in, after, limit);
              requests.addAndGet(1 + names.size() / 1_000);
              return names;
            }

            @Override
            public void put(String name, List<ByteBuffer> content) {
              String file = name.substring(folder.path().length());
              assertThat(file.length()).as(file).isLessThanOrEqualTo(255);
              rewrittenBytes += ObjectName.parse(file).batchBytes();
              super.put(name, content);
            }
          });
  private final BackupSettings settings =
      new BackupSettings(
          /* enabled= */ true,
          /* intervalMs= */ 60_000,
          /* retentionMs= */ Long.MAX_VALUE,
          /* overdueMs= */ 0,
          /* commitPauseMs= */ 200,
          INTERVAL_MS,
          /* newClusterAddress= */ "");
  private final BackupHealth health = new BackupHealth(this, settings);
  private final ObjectMergeScheduler merges =
      new ObjectMergeScheduler(this, settings, health, Assertions::fail);
  private LogState log = LogState.EMPTY;

  ManyUploadsTest() {
    image = image.apply(0, new MetadataRecord.TopicCreated("events", ID.topicId(), Map.of()));
  }

  @Override
  public <T> void offload(
      Function<BackupCatalogProvider, T> work,
      Consumer<T> done,
      Consumer<RuntimeException> failed) {
    try {
      done.accept(work.apply(url -> counted));
    } catch (ObjectStoreException e) {
      failed.accept(e);
    }
  }

  private void upload() {
    upload(8);
  }

  private void upload(int valueBytes) {
    long offset = log.endOffset();
    nowMs += INTERVAL_MS;
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    builder.append(nowMs, null, ByteBuffer.allocate(valueBytes), List.of());
    ByteBuffer batch = builder.build(offset, (int) (offset / UPLOADS_PER_LEADER));
    uploadedBytes += batch.remaining();
    log = log.apply(new LogEvent.BatchesAppended(batch, offset + 1));
    new ObjectUpload(log, offset, offset + 1, ProducerStates.EMPTY, null, 1 << 20)
        .run((from, limit, bytes) -> batch, folder, nowMs);
  }

  private BackupManifest manifest() {
    return new BackupManifest(
        new Backup(CLUSTER, nowMs, nowMs),
        image,
        Map.of(
            ID,
            new BackupManifest.PartitionRange(LogRange.of(log, log.endOffset()), log.endOffset())));
  }

  private BackupLogReader restore(BackupCatalogProvider catalogs) {
    new BackupCatalog(store).write(manifest());
    return new BackupLogReader(
        catalogs,
        new RestoreState(
            RestoreState.Phase.FILLING,
            /* url= */ "",
            manifest().backup(),
            /* askedMs= */ 0,
            RestoreState.TopicCopy.NONE,
            /* fencedBelow= */ 0),
        ID);
  }

  private BackupCheck finish(BackupVerification check) {
    while (!check.step(counted, ParallelRequests.SEQUENTIAL)) {
      assertThat(check.result().objects()).isLessThanOrEqualTo(2 * log.endOffset());
    }
    return check.result();
  }

  /** At 30 ms each, 200 sequential requests take 6 s. */
  @Test
  @Tag("long")
  void a_year_of_100_000_uploads_with_a_new_leader_each_day_is_restored_with_200_requests() {
    for (int i = 0; i < 100_000; i++) {
      upload();
      merges.step(null, manifest());
    }

    requests.set(0);
    BackupLogReader source = restore(url -> counted);
    LogState restored = LogState.EMPTY;
    for (LogEvent it = source.readNextEvent(restored);
        it != null;
        it = source.readNextEvent(restored)) {
      restored = restored.apply(it);
    }
    long toRestore = requests.getAndSet(0);
    BackupCheck check = finish(new BackupVerification());

    String counts =
        "%s requests to restore, %s to verify; %s bytes uploaded, %s rewritten"
            .formatted(toRestore, requests, uploadedBytes, rewrittenBytes);
    System.out.println(counts);
    assertEquals(100_000, restored.endOffset());
    assertEquals(log.epochs(), restored.epochs());
    assertEquals(List.of(), check.problems());
    assertThat(toRestore).as(counts).isLessThanOrEqualTo(200);
    assertThat(requests.get()).as(counts).isLessThanOrEqualTo(200);
    assertThat(rewrittenBytes).as(counts).isLessThanOrEqualTo(7 * uploadedBytes);
  }

  private static ReplicaInput.BackupRead read(BackupLogReader source, boolean isSmallTurn) {
    return source.execute(
        new ReplicaEffect.ReadBackup(1, /* restoreToOpen= */ null, LogState.EMPTY, isSmallTurn));
  }

  @Test
  void a_small_turn_restores_a_partition_of_four_small_objects() {
    IntStream.range(0, 4).forEach(_ -> upload(60_000));

    ReplicaInput.BackupRead result = read(restore(_ -> counted), /* isSmallTurn= */ true);

    assertEquals(4, LogState.EMPTY.apply(result.event()).endOffset());
  }

  @ParameterizedTest
  @CsvSource({"5, 8", "1, 270000", "2, 135000"})
  void a_small_turn_only_lists_a_larger_partition_and_the_large_turn_reuses_the_listing(
      int objects, int valueBytes) {
    IntStream.range(0, objects).forEach(_ -> upload(valueBytes));
    BackupLogReader source = restore(_ -> counted);
    int manifestAndListing = 2;

    assertEquals(
        ReplicaInput.BackupRead.needingLargeTurn(1), read(source, /* isSmallTurn= */ true));
    assertEquals(manifestAndListing, requests.getAndSet(0));

    assertEquals(
        objects, LogState.EMPTY.apply(read(source, /* isSmallTurn= */ false).event()).endOffset());
    assertEquals(objects, requests.get());
  }

  @Test
  void a_restore_reads_sixteen_small_objects_at_once_with_one_request_each_and_one_write() {
    IntStream.range(0, 100).forEach(it -> upload());
    BackupLogReader source =
        restore(
            new BackupCatalogProvider() {
              @Override
              public BackupCatalog catalogAt(String url) {
                return counted;
              }

              @Override
              public ObjectPrefetcher.Threads prefetchThreads() {
                return new ObjectPrefetcher.Threads(it -> new Thread(it).start());
              }
            });
    // The first read also reads the manifest and lists the objects, which is not counted.
    source.readNextEvent(LogState.EMPTY);
    requests.set(0);
    CountDownLatch together = new CountDownLatch(16);
    beforeRead =
        () -> {
          together.countDown();
          assertTrue(assertDoesNotThrow(() -> together.await(30, TimeUnit.SECONDS)));
        };

    assertEquals(100, LogState.EMPTY.apply(source.readNextEvent(LogState.EMPTY)).endOffset());
    assertEquals(100, requests.get());
  }

  @Test
  void a_restore_reads_small_objects_ahead_of_the_current_write_and_charges_them_until_it_stops() {
    IntStream.range(0, 12).forEach(it -> upload(1_500_000));
    BackupLogReader source = restore(url -> counted);
    MemoryBudget budget = MemoryBudget.unlimited();
    source.startReadingAhead(
        budget.open(MemoryCategory.ARCHIVE, "large"), budget.open(MemoryCategory.ARCHIVE, "small"));

    LogState restored = LogState.EMPTY.apply(source.readNextEvent(LogState.EMPTY));
    requests.set(0);
    restored = restored.apply(source.readNextEvent(restored));

    assertEquals(4, restored.endOffset());
    assertEquals(0, requests.get());
    assertThat(budget.usedBytes(MemoryCategory.ARCHIVE)).isBetween(3_000_000L, 4_000_000L);
    source.stopReadingAhead();
    assertEquals(0, budget.usedBytes(MemoryCategory.ARCHIVE));
    assertEquals(6, restored.apply(source.readNextEvent(restored)).endOffset());
  }

  @Test
  void
      verification_tolerates_a_concurrent_merge_and_reports_only_the_object_that_is_really_missing() {
    IntStream.range(0, 20).forEach(it -> upload());
    new BackupCatalog(store).write(manifest());
    BackupVerification check = new BackupVerification();
    check.step(counted, ParallelRequests.SEQUENTIAL);
    check.step(counted, ParallelRequests.SEQUENTIAL);

    merges.step(null, manifest());
    assertEquals(21, ArchiveListing.list(folder).names().size());
    nowMs += INTERVAL_MS;
    merges.step(null, manifest());
    assertEquals(2, ArchiveListing.list(folder).names().size());
    String lost = folder.path() + ArchiveListing.list(folder).names().get(0);
    store.delete(lost);

    assertEquals(List.of("the object memory:" + lost + " is missing"), finish(check).problems());
  }

  @ParameterizedTest
  @ValueSource(bytes = {1, 100})
  void verification_reports_a_cluster_in_another_format_once_and_checks_the_others(byte version) {
    UUID other = new UUID(3, 3);
    BackupCatalog catalog = new BackupCatalog(store);
    for (int id = 1; id <= 2; id++) {
      catalog.write(new BackupManifest(new Backup(other, id, id), image, Map.of()));
    }
    for (String name : store.list(other + "/cuts/", "", 2)) {
      ByteBuffer bytes = ByteBuffer.wrap(store.bytesOf(name));
      bytes.put(4, version).putInt(0, Crc32cCombiner.checksum(bytes, 4, bytes.limit()));
    }
    upload();
    catalog.write(manifest());
    BackupVerification verification = new BackupVerification();

    BackupCheck check = finish(verification);

    assertEquals(1, check.objects());
    assertThat(check.problems()).singleElement().asString().contains(other + " were not checked");
    assertEquals(List.of(), verification.losses());
  }

  @ParameterizedTest
  @ValueSource(strings = {"/cuts/", "-0/", ".log"})
  void verification_reports_what_it_may_not_read_and_checks_the_other_cluster(String suffix) {
    UUID other = new UUID(0, 3);
    upload();
    BackupCatalog catalog = new BackupCatalog(store);
    catalog.write(manifest());
    catalog.write(new BackupManifest(new Backup(other, 1, 1), image, manifest().partitions()));
    ObjectName object = ArchiveListing.list(folder).names().getFirst();
    catalog.folder(other, ID).put(object, List.of(folder.get(object, 0, Integer.MAX_VALUE)));
    List<String> read = new ArrayList<>();
    MemoryStore denying =
        new MemoryStore(store) {
          private String allowed(String name) {
            if (name.startsWith(other.toString()) && name.endsWith(suffix)) {
              throw new ObjectStoreException("cannot read " + name, null);
            }
            read.add(name);
            return name;
          }

          @Override
          public ByteBuffer get(String name, long position, int maxBytes) {
            return super.get(allowed(name), position, maxBytes);
          }

          @Override
          public List<String> list(String in, String after, int limit) {
            return super.list(allowed(in), after, limit);
          }
        };
    BackupVerification verification = new BackupVerification();

    while (!verification.step(new BackupCatalog(denying), ParallelRequests.SEQUENTIAL)) {
      assertEquals(List.of(), verification.losses());
    }

    assertThat(verification.result().problems())
        .singleElement()
        .asString()
        .startsWith("cannot read " + other)
        .endsWith(suffix);
    assertThat(read).contains(folder.path() + object);
  }

  @Test
  void a_failed_merge_is_in_the_status_until_its_retry_succeeds() {
    IntStream.range(0, 20).forEach(it -> upload());
    beforeRead =
        () -> {
          throw new ObjectStoreException("access denied", null);
        };

    merges.step(null, manifest());
    assertEquals("cannot merge or trim objects: access denied", health.status().problem());
    beforeRead = () -> {};
    nowMs += settings.intervalMs();
    merges.step(null, manifest());

    assertEquals("", health.status().problem());
  }
}
