package io.tidemark.cluster.internal;

import io.tidemark.broker.actor.LogQuarantine;
import io.tidemark.journal.Storage;
import io.tidemark.journal.files.DiskStep;
import io.tidemark.protocol.PartitionId;
import io.tidemark.replica.actor.PartitionReplica;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The damaged logs of a node's replicas. They stay in the storage directory until replaced. */
final class DamagedLogs implements LogQuarantine {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedLogs.class);

  private final Storage storage;
  private final int broker;
  private final Executor blocking;
  private CompletionStage<Void> last = CompletableFuture.completedFuture(null);

  DamagedLogs(Storage storage, int broker, Executor blocking) {
    this.storage = storage;
    this.broker = broker;
    this.blocking = blocking;
  }

  @Override
  public CompletionStage<Void> take(PartitionId partition) {
    return inTurn(() -> storage.quarantineLog(PartitionReplica.persistenceId(partition, broker)));
  }

  @Override
  public CompletionStage<Void> erase(PartitionId partition) {
    return inTurn(() -> storage.deleteLog(PartitionReplica.persistenceId(partition, broker)));
  }

  /** One after the other, so that a topic with many partitions leaves threads for readers. */
  private CompletionStage<Void> inTurn(DiskStep step) {
    last =
        last.handleAsync(
            (none, earlier) -> {
              try {
                step.run();
                return null;
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            blocking);
    return last;
  }

  /** If this fails, the log is deleted after the next start, when its replica is in sync. */
  @Override
  public void delete(PartitionId partition) {
    blocking.execute(
        () -> {
          try {
            storage.deleteQuarantined(PartitionReplica.persistenceId(partition, broker));
          } catch (IOException e) {
            LOG.warn("The damaged log of {} cannot be deleted: {}", partition, e.toString());
          }
        });
  }

  @Override
  public void onDamage(BiConsumer<PartitionId, String> listener) {
    storage.onDamage(
        (persistenceId, damage) -> {
          String reason =
              "%s in %s at position %d".formatted(damage.what(), damage.file(), damage.position());
          ReplicaShards.storedOn(broker, List.of(persistenceId))
              .forEach(partition -> listener.accept(partition, reason));
        });
  }

  @Override
  public boolean isFull() {
    return storage.diskFull() != null;
  }

  @Override
  public List<PartitionId> content() {
    try {
      return ReplicaShards.storedOn(broker, storage.quarantineLog());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + storage.directory().path(), e);
    }
  }
}
