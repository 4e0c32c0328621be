package io.tidemark.internal.backup.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.catalog.BackupLogReader;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.partition.actor.ReplicaBackups;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Downloads the next part of a partition's backup while its replica is being restored. The read
 * blocks on the object store, so it runs on a separate dispatcher, and the result returns to the
 * replica's actor as a message.
 */
final class ReplicaBackupReader {

  private static final String DISPATCHER = "tidemark.restore-dispatcher";

  private final BackupCatalogProvider catalogs;
  private final PartitionId partition;

  /** The reader of the partition's backup; null until the first read opens it. */
  private @Nullable BackupLogReader source;

  /**
   * The memory accounts for the large and the small objects that were downloaded in advance; empty
   * while the replica has no permission to restore.
   */
  private List<MemoryAccount> readAhead = List.of();

  /** The read that is using the source on another thread, or null. */
  private ReplicaEffect.@Nullable ReadBackup runningRead;

  ReplicaBackupReader(BackupCatalogProvider catalogs, PartitionId partition) {
    this.catalogs = catalogs;
    this.partition = partition;
  }

  /** Starts downloading the log's next event. The first read of a restore opens the backup. */
  void startRead(ReplicaEffect.ReadBackup read, ActorContext<ReplicaMessage> context) {
    if (read.restoreToOpen() != null) {
      close();
      source = new BackupLogReader(catalogs, read.restoreToOpen(), partition);
    }
    if (source == null) {
      throw new IllegalStateException("the first read of a restore must name its backup");
    }
    if (readAhead.isEmpty()) {
      MemoryBudget budget = MemoryBudgetExtension.of(context.getSystem());
      readAhead =
          Stream.generate(() -> budget.open(MemoryCategory.ARCHIVE, "restores")).limit(2).toList();
      source.startReadingAhead(readAhead.getFirst(), readAhead.getLast());
    }
    runningRead = read;
    BackupLogReader log = source;
    ActorRef<ReplicaMessage> self = context.getSelf();
    context
        .getSystem()
        .dispatchers()
        .lookup(DispatcherSelector.fromConfig(DISPATCHER))
        .execute(
            () -> {
              ReplicaInput.BackupRead result = log.execute(read);
              self.tell(new ReplicaBackups.Completed(() -> completeRead(result)));
            });
  }

  /**
   * Frees the data that was downloaded in advance if the replica has finished restoring or waits
   * for permission to continue. Call this after each input.
   */
  void maybeReleaseReadAhead(boolean hasTurn) {
    if (!readAhead.isEmpty() && !hasTurn && runningRead == null) {
      close();
    }
  }

  /** Notes that the read has ended, and returns its result. */
  private ReplicaInput.BackupRead completeRead(ReplicaInput.BackupRead read) {
    if (runningRead != null && runningRead.requestId() == read.requestId()) {
      runningRead = null;
    }
    return read;
  }

  /** Stops downloading in advance, and releases the memory for it. */
  void close() {
    if (!readAhead.isEmpty()) {
      // The source is not thread-safe, so leave it alone while a read uses it.
      if (source != null && runningRead == null) {
        source.stopReadingAhead();
      }
      readAhead.forEach(MemoryAccount::close);
      readAhead = List.of();
    }
  }
}
