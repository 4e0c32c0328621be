package io.tidemark.internal.backup;

import static io.tidemark.internal.backup.ScriptedCluster.run;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.DAYS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Backup;
import io.tidemark.common.Compression;
import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.archive.ObjectUpload;
import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The controller's real core, with the default intervals and 200 ms for each request, in virtual
 * time. Scripted leaders upload every five minutes, and when they are asked to.
 */
class SlowStoreBackupTest {
  private static final long MINUTE_MS = 60_000;
  private static final long UPLOAD_INTERVAL_MS = 5 * MINUTE_MS;

  private Predicate<String> refusesListing = _ -> false;
  private final MemoryStore store =
      new MemoryStore() {
        @Override
        public List<String> list(String folder, String after, int limit) {
          if (refusesListing.test(folder)) {
            throw new ObjectStoreException("SlowDown", null);
          }
          return super.list(folder, after, limit);
        }
      };
  private final ScriptedCluster cluster = new ScriptedCluster(store);
  private final Map<PartitionId, Long> uploadedOffsets = new HashMap<>();
  private final List<PartitionId> busy = new ArrayList<>();

  /** One object for each range of offsets, which all partitions share. */
  private final Map<List<Long>, ArchivedObject> objects = new HashMap<>();

  private long uploads;
  private long maxAgeMs;

  private void startWithRetention(long retentionMs) {
    cluster.slowStore.latencyMs = SlowStore.DEFAULT_LATENCY_MS;
    cluster.settings =
        new BackupSettings(
            /* enabled= */ true,
            MINUTE_MS,
            retentionMs,
            /* overdueMs= */ 15 * MINUTE_MS,
            BackupSettings.COMMIT_PAUSE_MS,
            UPLOAD_INTERVAL_MS,
            /* newClusterAddress= */ "");
    cluster.onUploadRequest = this::upload;
    cluster.failOverController();
  }

  /** Creates a topic with one record in each partition. */
  private List<PartitionId> createTopic(String name, int partitions, Map<String, String> config) {
    UUID topic = UUID.nameUUIDFromBytes(name.getBytes(UTF_8));
    cluster.apply(new MetadataRecord.TopicCreated(name, topic, config));
    List<PartitionId> ids =
        IntStream.range(0, partitions).mapToObj(it -> new PartitionId(topic, it)).toList();
    for (PartitionId id : ids) {
      cluster.setLeader(id, 1);
      cluster.endOffsets.put(id, 1L);
    }
    return ids;
  }

  private void upload(PartitionId id) {
    long from = uploadedOffsets.getOrDefault(id, 0L);
    long until = cluster.endOffsets.get(id);
    if (from < until) {
      ArchivedObject object =
          objects.computeIfAbsent(List.of(from, until), _ -> createObject(from, until));
      PartitionFolder shared = object.folder();
      cluster
          .catalog
          .folder(cluster.image.clusterId(), id)
          .put(object.name(), List.of(shared.get(object.name(), 0, Integer.MAX_VALUE)));
      uploadedOffsets.put(id, until);
      uploads++;
    }
  }

  private ArchivedObject createObject(long from, long until) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    LongStream.range(from, until)
        .forEach(_ -> builder.append(0, null, ByteBuffer.allocate(1), List.of()));
    ByteBuffer batch = builder.build(from, 0);
    LogState log =
        LogState.EMPTY
            .apply(new LogEvent.LogRestarted(from))
            .apply(new LogEvent.BatchesAppended(batch, until));
    return new ObjectUpload(log, from, until, ProducerStates.EMPTY, null, 1 << 20)
        .run((_, _, _) -> batch, new PartitionFolder(new MemoryStore(), "shared/"), cluster.nowMs);
  }

  /**
   * Lets time pass. Each busy partition gets a record every 10 s.
   *
   * @param phases the number of different times at which the busy partitions upload
   */
  private void runMinutes(int minutes, int phases) {
    long seconds = UPLOAD_INTERVAL_MS / 1_000;
    for (int i = 0; i < 60 * minutes; i++) {
      long second = cluster.nowMs / 1_000;
      if (second % 10 == 0) {
        busy.forEach(it -> cluster.endOffsets.merge(it, 1L, Long::sum));
      }
      for (int index = 0; index < busy.size(); index++) {
        if (second % seconds == index * 7L % phases) {
          upload(busy.get(index));
        }
      }
      run(1_000, cluster);
      maxAgeMs =
          Math.max(maxAgeMs, cluster.nowMs - cluster.image.backups().status().lastCompleteMs());
    }
  }

  /** Repeats the deletion as a broker does, and returns how long it took. */
  private long deleteTopic(String name) {
    PartitionId id = cluster.image.partitionsOf(name).getFirst();
    long beganMs = cluster.nowMs;
    while (!cluster.image.isDeleted(id)) {
      ControllerResponse response =
          cluster.request(new ControllerRequest.DeleteTopic(name, id.topicId()));
      assertTrue(response.error().isRetriable(), response::toString);
      run(100, cluster);
    }
    assertThat(
            cluster
                .catalog
                .read(cluster.backups().getLast())
                .requirePartition(id)
                .range()
                .endOffset())
        .isOne();
    return cluster.nowMs - beganMs;
  }

  private void assertAgeAndRequests(int partitions, int minutes, int phases) {
    busy.addAll(createTopic("busy", partitions, Map.of()));
    startWithRetention(50 * MINUTE_MS);
    runMinutes(6, phases);
    cluster.slowStore.resetCounts();
    uploads = 0;

    runMinutes(minutes, phases);

    long listings = cluster.slowStore.count("list", busy.getFirst().topicId());
    System.out.printf(
        "age %s ms, %s uploads, %s listings; in all %s listings, %s reads, %s writes%n",
        maxAgeMs,
        uploads,
        listings,
        cluster.slowStore.count("list", ""),
        cluster.slowStore.count("get", ""),
        cluster.slowStore.count("put", ""));
    assertEquals("", cluster.problem());
    assertThat(maxAgeMs).isLessThan(6 * MINUTE_MS + 30_000);
    assertThat(listings).isLessThan(2 * uploads);
  }

  @Test
  void
      backups_of_500_busy_partitions_keep_their_age_with_fewer_than_two_listings_for_each_upload() {
    assertAgeAndRequests(500, 10, 300);
  }

  @Test
  @Tag("long")
  void backups_of_10_000_busy_partitions_keep_their_age_if_all_upload_at_once() {
    assertAgeAndRequests(10_000, 10, 1);
  }

  @Test
  @Tag("long")
  void
      backups_of_10_000_busy_partitions_keep_their_age_during_expiry_merging_and_the_hourly_listing() {
    assertAgeAndRequests(10_000, 100, 300);

    PartitionFolder last = cluster.catalog.folder(cluster.image.clusterId(), busy.getLast());
    assertThat(ArchiveListing.list(last).names())
        .as("22 uploads, after merging")
        .hasSizeLessThan(14);
    assertThat(cluster.backups().getFirst().timeMs()).isGreaterThan(45 * MINUTE_MS);
  }

  @Test
  @Tag("long")
  void the_backups_that_have_waited_for_a_failing_store_complete_when_it_works_again() {
    startWithRetention(DAYS.toMillis(7));
    run(30_000, cluster);
    // One check looks at fewer partitions than these.
    List<PartitionId> orders = createTopic("orders", 2_000, Map.of());
    orders.forEach(this::upload);
    refusesListing = folder -> folder.contains(orders.getFirst().topicId().toString());
    run(10 * MINUTE_MS, cluster);

    refusesListing = _ -> false;
    run(20_000, cluster);

    assertEquals("", cluster.problem());
    assertThat(cluster.backups().getLast().timeMs()).isGreaterThan(10 * MINUTE_MS);
    assertThat(cluster.catalog.listPartial(cluster.image.clusterId())).isEmpty();
  }

  @Test
  void deleting_a_topic_with_one_record_sends_no_request_for_120_idle_partitions() {
    UUID idle = createTopic("orders", 120, Map.of()).getFirst().topicId();
    startWithRetention(DAYS.toMillis(7));
    run(30_000, cluster);
    createTopic("scratch", 1, Map.of());
    cluster.slowStore.resetCounts();

    assertThat(deleteTopic("scratch")).isLessThan(3_000);
    assertEquals(0, cluster.slowStore.count("", idle));
  }

  @Test
  @Tag("long")
  void a_topic_is_deleted_within_the_clients_timeout_beside_10_000_busy_partitions() {
    busy.addAll(createTopic("busy", 10_000, Map.of()));
    startWithRetention(DAYS.toMillis(7));
    runMinutes(8, 300);
    createTopic("scratch", 1, Map.of());

    assertThat(deleteTopic("scratch")).isLessThan(30_000);
  }

  @Test
  void backups_expiry_and_merging_add_no_request_for_idle_partitions_to_those_of_the_scrubber() {
    UUID idle = createTopic("idle", 400, Map.of()).getFirst().topicId();
    busy.addAll(createTopic("busy", 1, Map.of()));
    startWithRetention(2 * MINUTE_MS);
    runMinutes(16, 1);
    cluster.slowStore.resetCounts();
    Backup oldest = cluster.backups().getFirst();

    runMinutes(10, 1);

    assertThat(cluster.backups()).doesNotContain(oldest);
    // The scrubber lists 16 partitions a minute, and reads the one object of each.
    assertThat(cluster.slowStore.count("list", idle)).isLessThanOrEqualTo(10 * 16);
  }

  @Test
  void an_idle_compacted_partition_loses_the_objects_that_a_late_base_replaces() {
    PartitionId id = createTopic("table", 1, Map.of("cleanup-policy", "compact")).getFirst();
    startWithRetention(4 * MINUTE_MS);
    runMinutes(8, 1);
    PartitionFolder folder = cluster.catalog.folder(cluster.image.clusterId(), id);
    ObjectName upload = ArchiveListing.list(folder).names().getFirst();
    ObjectName base =
        new ObjectName(
            1, 0, 0, 0, cluster.nowMs, upload.batchBytes(), new ObjectName.Base(1, 0, 1));
    folder.put(base, List.of(folder.get(upload, 0, Integer.MAX_VALUE)));

    runMinutes(4, 1);

    assertThat(ArchiveListing.list(folder).names()).containsExactly(base);
  }
}
