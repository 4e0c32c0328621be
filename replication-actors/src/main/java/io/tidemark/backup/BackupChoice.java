package io.tidemark.backup;

import io.tidemark.catalog.Catalog;
import io.tidemark.catalog.Catalogs;
import io.tidemark.catalog.Cut;
import io.tidemark.catalog.RestoredLog;
import io.tidemark.common.Backup;
import io.tidemark.coordinator.transaction.TransactionRecord;
import io.tidemark.log.LogEvent;
import io.tidemark.log.LogState;
import io.tidemark.protocol.BackupTask;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.RestoreState;
import io.tidemark.protocol.TopicName;
import io.tidemark.protocol.TransactionState;
import io.tidemark.record.Record;
import io.tidemark.record.RecordBatch;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/** The backup that a restore uses, and the first state of that restore. */
record BackupChoice(Cut cut, RestoreState restore) {

  /**
   * Blocks.
   *
   * @param own the ID of the cluster that restores
   * @param hasStore whether that cluster can keep old records in a store
   * @throws IllegalArgumentException when no backup fits, or several clusters' do
   */
  static BackupChoice of(BackupTask task, UUID own, boolean hasStore, Catalogs catalogs) {
    Cut cut = choose(task, own, catalogs.at(task.url()));
    RestoreState whole =
        new RestoreState(
            RestoreState.Phase.NONE,
            task.url(),
            cut.backup(),
            task.timeMs(),
            RestoreState.Copy.NONE,
            hasStore,
            0);
    if (task.topic().isEmpty()) {
      return new BackupChoice(cut, whole);
    }
    if (TopicName.isInternal(task.topic()) || TopicName.isInternal(task.newName())) {
      throw new IllegalArgumentException(
          "cannot restore topic '%s' as '%s': internal topics return only with the whole cluster"
              .formatted(task.topic(), task.newName()));
    }
    if (cut.topics().stream().noneMatch(it -> it.name().equals(task.topic()))) {
      throw new IllegalArgumentException(
          "the backup of %s has no topic '%s'; choose a time at which it existed"
              .formatted(cut.backup().time(), task.topic()));
    }
    RestoreState.Copy copy =
        new RestoreState.Copy(task.topic(), task.newName(), commits(cut, whole, catalogs));
    return new BackupChoice(
        cut,
        new RestoreState(
            whole.phase(), whole.url(), whole.backup(), whole.askedMs(), copy, false, 0));
  }

  /** A new cluster with the same store makes backups of its own, which nobody wants back. */
  private static Cut choose(BackupTask task, UUID own, Catalog catalog) {
    List<Backup> all = task.clusterId() == null ? catalog.list() : catalog.list(task.clusterId());
    Map<UUID, Backup> last = new TreeMap<>();
    all.stream()
        .filter(it -> it.timeMs() <= task.timeMs())
        .forEach(
            it ->
                last.merge(
                    it.clusterId(), it, (one, other) -> one.id() > other.id() ? one : other));
    if (!task.topic().isEmpty() && last.containsKey(own)) {
      return catalog.read(last.get(own));
    }
    last.remove(own);
    List<Cut> cuts =
        last.values().stream().map(catalog::read).filter(it -> !it.topics().isEmpty()).toList();
    if (cuts.size() == 1) {
      return cuts.get(0);
    }
    String url = catalog.store().urlOf("");
    throw new IllegalArgumentException(
        cuts.isEmpty()
            ? "%s has no backup of %s cluster with topics%s; list its backups"
                .formatted(
                    url,
                    task.topic().isEmpty() ? "another" : "a",
                    task.timeMs() == Long.MAX_VALUE
                        ? ""
                        : " at or before " + Instant.ofEpochMilli(task.timeMs()))
            : "%s has backups of several clusters; choose one by its ID: %s"
                .formatted(
                    url,
                    cuts.stream()
                        .map(it -> it.backup().clusterId() + " until " + it.backup().time())
                        .collect(Collectors.joining(", "))));
  }

  /** Such a transaction has all of its records in the cut, and perhaps some of its markers. */
  private static List<Long> commits(Cut cut, RestoreState whole, Catalogs catalogs) {
    Map<String, Long> decided = new TreeMap<>();
    for (PartitionId id : cut.metadata().partitionsOf(TopicName.TRANSACTIONS)) {
      RestoredLog source = new RestoredLog(catalogs, whole, id);
      LogState log = LogState.EMPTY;
      for (LogEvent event = source.next(log); event != null; event = source.next(log)) {
        log = log.apply(event);
        if (event instanceof LogEvent.BatchesAppended appended) {
          appended.content().list().forEach(batch -> note(batch, decided));
        }
      }
    }
    return List.copyOf(decided.values());
  }

  private static void note(RecordBatch batch, Map<String, Long> decided) {
    for (Record record : batch.records()) {
      if (TransactionRecord.CODEC.decode(valueOf(record)) instanceof TransactionRecord.Changed it
          && it.epoch() == batch.leaderEpoch()) {
        decided.remove(it.id());
        if (it.state() == TransactionState.PREPARE_COMMIT) {
          decided.put(it.id(), it.marker().producerId());
        }
      }
    }
  }

  static byte[] valueOf(Record record) {
    byte[] bytes = new byte[record.value().remaining()];
    record.value().duplicate().get(bytes);
    return bytes;
  }
}
