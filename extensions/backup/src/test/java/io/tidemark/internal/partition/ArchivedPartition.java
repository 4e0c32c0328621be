package io.tidemark.internal.partition;

import io.tidemark.common.Acks;
import io.tidemark.common.Backup;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.ArchiveSettings;
import io.tidemark.internal.backup.archive.ArchiveTask;
import io.tidemark.internal.backup.archive.CoveringObjects;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupLogReader;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.upload.ArchiveTaskCompleted;
import io.tidemark.internal.backup.upload.RunArchiveTask;
import io.tidemark.internal.backup.upload.UploadScheduler;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TimestampRules;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaScenario;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Assertions;

/** The replicas of a partition with an object store. A test says when the store works. */
final class ArchivedPartition {
  static final long INTERVAL_MS = 1_000;
  static final UUID CLUSTER = new UUID(1, 1);
  static final long UNLIMITED = ReplicaTopicConfig.UNLIMITED;

  /** A task that the store has not begun. */
  record Task(ScenarioReplica replica, ArchiveTask task) {}

  /** The offsets of an object in the store, and the leader epoch of its last batch. */
  record StoredObject(long firstOffset, long endOffset, int epoch, boolean isBase) {}

  final ReplicaScenario scenario;
  final MemoryStore store = new MemoryStore();
  final BackupCatalog catalog = new BackupCatalog(store);
  final PartitionFolder folder = catalog.folder(CLUSTER, ReplicaScenario.PARTITION);
  final Deque<Task> tasks = new ArrayDeque<>();
  private final Deque<Runnable> retentionChecks = new ArrayDeque<>();
  boolean storeIsUnreachable;

  ArchivedPartition(ReplicaTopicConfig config, int... ids) {
    scenario = new ReplicaScenario(ids).withTopicConfig(config);
    scenario.effectInterceptor = this::execute;
    for (int id : ids) {
      scenario.replica(id).uploads =
          UploadScheduler.factory(
              new ArchiveSettings(
                  "memory:", INTERVAL_MS, CompactedPartition.DAY, /* objectBytes= */ 1 << 10));
    }
  }

  static ReplicaTopicConfig topicConfig(long retentionMs, CompactionSettings compaction) {
    return new ReplicaTopicConfig(
        /* minInsyncReplicas= */ 1,
        /* maxBatchBytes= */ 1 << 20,
        /* retentionBytes= */ UNLIMITED,
        retentionMs,
        TimestampRules.withFutureLimit(UNLIMITED),
        /* internal= */ false,
        compaction);
  }

  /** Returns the settings of a topic without retention and compaction. */
  static ReplicaTopicConfig keepingAll() {
    return topicConfig(UNLIMITED, /* compaction= */ null);
  }

  static ReplicaTopicConfig compacted(CompactionSettings compaction) {
    return topicConfig(UNLIMITED, compaction);
  }

  static StoredObject objectBetween(long firstOffset, long endOffset, int epoch) {
    return new StoredObject(firstOffset, endOffset, epoch, /* isBase= */ false);
  }

  /** Describes an object that is part of a base, which is a full copy of a compacted log. */
  static StoredObject baseObjectBetween(long firstOffset, long endOffset, int epoch) {
    return new StoredObject(firstOffset, endOffset, epoch, /* isBase= */ true);
  }

  private boolean execute(ScenarioReplica replica, ReplicaEffect effect) {
    if (effect instanceof RunArchiveTask use) {
      tasks.add(new Task(replica, use.task()));
    } else if (effect instanceof ReplicaEffect.CheckRetention) {
      retentionChecks.add(() -> checkRetention(replica.id));
    } else {
      return false;
    }
    return true;
  }

  void checkRetention(int id) {
    boolean full = scenario.replica(id).diskSpace.nearlyFull();
    scenario.input(id, new ReplicaInput.CheckRetention(scenario.wallClockMs(), full));
  }

  /** The store does the task, and its answer is returned instead of delivered. */
  ReplicaInput run(Task next) {
    ArchiveTask task = next.task();
    try {
      if (storeIsUnreachable) {
        throw new ObjectStoreException("the store is away", null);
      }
      return new ArchiveTaskCompleted(
          task,
          task.run(
              (from, limit, bytes) -> next.replica().disk.read(task.log(), from, limit, bytes),
              folder,
              scenario.wallClockMs()),
          null);
    } catch (ObjectStoreException e) {
      return new ArchiveTaskCompleted(task, null, e.getMessage());
    }
  }

  /** Everything that can happen without time passing, also in the store. */
  void runUntilIdle() {
    for (scenario.runUntilIdle();
        !tasks.isEmpty() || !retentionChecks.isEmpty();
        scenario.runUntilIdle()) {
      if (retentionChecks.isEmpty()) {
        Task next = tasks.poll();
        scenario.input(next.replica().id, run(next));
      } else {
        retentionChecks.poll().run();
      }
    }
  }

  void advanceMs(long millis) {
    for (long passed = 0; passed < millis; passed += 100) {
      runUntilIdle();
      scenario.advanceMs(100);
    }
    runUntilIdle();
  }

  /** Each value in a batch of its own. The store does nothing meanwhile. */
  void write(String... values) {
    for (String value : values) {
      long token = scenario.produce(scenario.state().leader(), Acks.ALL, value);
      scenario.runUntilIdle();
      Assertions.assertEquals(ErrorCode.NONE, scenario.errorOf(token));
    }
  }

  LogState log(int id) {
    return scenario.replica(id).disk.state();
  }

  CoveringObjects coveringObjectsOf(int id) {
    return ArchiveListing.list(folder).selectCovering(LogRange.of(log(id), log(id).endOffset()));
  }

  /** Lists the partition's objects in the store. */
  List<StoredObject> objects() {
    return ArchiveListing.list(folder).names().stream()
        .map(
            name ->
                new StoredObject(
                    name.firstOffset(), name.endOffset(), name.epoch(), name.base() != null))
        .toList();
  }

  /** What a reader of that replica gets, as {@code offset@epoch value}. */
  List<String> readAll(int id) {
    List<String> all = new ArrayList<>();
    for (long next = log(id).startOffset(); next < log(id).endOffset(); ) {
      FetchResponse response = scenario.fetchResponse(scenario.read(id, next, /* maxWaitMs= */ 0));
      List<String> records = ScenarioBatches.records(response.records());
      Assertions.assertFalse(records.isEmpty(), response::toString);
      all.addAll(records);
      next += records.size();
    }
    return all;
  }

  /** Writes a backup of this range, and returns the reader with which a replica restores it. */
  BackupLogReader restored(LogRange range) {
    PartitionId id = ReplicaScenario.PARTITION;
    Backup backup = new Backup(CLUSTER, 1, 0);
    var topic = new TopicCreated("orders", id.topicId(), Map.of());
    catalog.write(
        new BackupManifest(
            backup,
            MetadataImage.EMPTY.apply(0, topic),
            Map.of(id, new BackupManifest.PartitionRange(range, range.endOffset()))));
    var restore =
        new RestoreState(
            RestoreState.Phase.FILLING,
            /* url= */ "",
            backup,
            /* askedMs= */ 0,
            RestoreState.TopicCopy.NONE,
            /* fencedBelow= */ 0);
    return new BackupLogReader(url -> catalog, restore, id);
  }

  /** Restores a backup of a replica's whole log, and returns the records. */
  List<String> restoredRecordsOf(int id) {
    return recordsOf(restored(LogRange.of(log(id), log(id).endOffset())));
  }

  /** Reads a backup to its end, and returns the records as {@code offset@epoch value}. */
  static List<String> recordsOf(BackupLogReader source) {
    List<String> records = new ArrayList<>();
    LogState log = LogState.EMPTY;
    for (LogEvent event = source.readNextEvent(log);
        event != null;
        event = source.readNextEvent(log)) {
      log = log.apply(event);
      if (event instanceof LogEvent.BatchesAppended it) {
        records.addAll(ScenarioBatches.records(RecordBatches.join(it.content().list())));
      }
    }
    return records;
  }
}
