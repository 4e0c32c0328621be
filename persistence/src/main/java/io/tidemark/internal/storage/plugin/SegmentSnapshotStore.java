package io.tidemark.internal.storage.plugin;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.NoSerializationVerificationNeeded;
import akka.actor.typed.javadsl.Adapter;
import akka.dispatch.Futures;
import akka.japi.pf.ReceiveBuilder;
import akka.persistence.SelectedSnapshot;
import akka.persistence.SnapshotMetadata;
import akka.persistence.SnapshotSelectionCriteria;
import akka.serialization.Serialization;
import akka.serialization.SerializationExtension;
import akka.serialization.Serializer;
import akka.serialization.Serializers;
import com.typesafe.config.Config;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import io.tidemark.internal.extension.RecordClock;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.internal.storage.PluginSettings;
import io.tidemark.internal.storage.repair.LogStateRecovery;
import io.tidemark.internal.storage.repair.MissingSnapshotException;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import io.tidemark.internal.storage.snapshot.SnapshotFiles.Content;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import scala.PartialFunction;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;
import scala.concurrent.Promise;
import scala.runtime.BoxedUnit;

/**
 * The Akka Persistence snapshot store plugin that accompanies {@link SegmentJournal}, and keeps
 * each snapshot in a local file. If the newest snapshot is damaged, it loads the previous one. File
 * access runs on a dispatcher that may block, and the application's serializers run in a separate
 * pool.
 *
 * <p>Invariant: a snapshot becomes visible only after the journal has been flushed up to it, so
 * recovery never finds a snapshot of lost events.
 */
public final class SegmentSnapshotStore extends AtomicSnapshotStore {
  private static final Logger LOG = EscapingLogger.of(SegmentSnapshotStore.class);

  /** Limits how many logs recover at the same time, and so the memory for it. Idle threads end. */
  private static final ThreadPoolExecutor RECOVERY_EXECUTOR = newRecoveryExecutor();

  private record RunFileOperation(Runnable work) implements NoSerializationVerificationNeeded {}

  private record SerializedSnapshot(SnapshotMetadata metadata, Content content) {}

  private final PerEntitySequencer sequencer = new PerEntitySequencer();
  private final Executor serializationExecutor;

  /** Runs file access inside this actor, so that no file changes after the actor has stopped. */
  private final Executor diskExecutor;

  private final int snapshotsToKeep;
  private final LocalStorage storage;
  private final SnapshotFiles files;
  private final Serialization serialization;
  private final RecordClock clock;

  /**
   * Rebuilds the states of replicas' logs, or is null in a store for an application's snapshots.
   */
  private final @Nullable LogStateRecovery logStateRecovery;

  /**
   * Creates the snapshot store actor. Akka calls this with the plugin's configuration and its path.
   */
  public SegmentSnapshotStore(Config config, String path) {
    snapshotsToKeep = PluginSettings.snapshotsToKeep(config.atPath(path), path);
    ActorSystem system = context().system();
    storage = LocalStorage.get(system);
    files = storage.snapshots();
    serialization = SerializationExtension.get(system);
    clock = RecordClock.get(Adapter.toTyped(system));
    logStateRecovery =
        path.equals(PluginSettings.LOG_SNAPSHOT_STORE)
            ? new LogStateRecovery(storage.logs(), files)
            : null;
    ActorRef self = self();
    serializationExecutor =
        logStateRecovery == null ? ApplicationDispatcher.pool(system).newLane() : Runnable::run;
    diskExecutor =
        logStateRecovery == null
            ? work -> self.tell(new RunFileOperation(work), self)
            : Runnable::run;
  }

  @Override
  public PartialFunction<Object, BoxedUnit> receivePluginInternal() {
    return ReceiveBuilder.create()
        .match(RunFileOperation.class, it -> it.work().run())
        .build()
        .onMessage();
  }

  private static ThreadPoolExecutor newRecoveryExecutor() {
    int threads = Runtime.getRuntime().availableProcessors();
    ThreadPoolExecutor executor =
        new ThreadPoolExecutor(
            threads,
            threads,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            work -> {
              Thread thread = new Thread(work, "tidemark-log-recovery");
              thread.setDaemon(true);
              return thread;
            });
    executor.allowCoreThreadTimeOut(true);
    return executor;
  }

  @Override
  public Future<Optional<SelectedSnapshot>> doLoadAsync(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    LogStateRecovery recovery = logStateRecovery;
    if (recovery != null) {
      return Futures.future(
          () -> recoverLogState(recovery, persistenceId, criteria),
          ExecutionContext.fromExecutor(RECOVERY_EXECUTOR));
    }
    return runInOrder(
        persistenceId,
        () ->
            callAsync(diskExecutor, () -> load(persistenceId, criteria, damaged -> {}))
                .thenApplyAsync(stored -> stored.map(this::deserialize), serializationExecutor));
  }

  /**
   * Loads the snapshot of a replica's log, and applies all later events to it, so that the log's
   * actor has no events to replay.
   */
  private Optional<SelectedSnapshot> recoverLogState(
      LogStateRecovery recovery, String persistenceId, SnapshotSelectionCriteria criteria)
      throws IOException {
    List<SnapshotFiles.Key> damaged = new ArrayList<>();
    Optional<SelectedSnapshot> stored =
        load(persistenceId, criteria, damaged::add).map(this::deserialize);
    LogState snapshotState = stored.map(it -> (LogState) it.snapshot()).orElse(LogState.EMPTY);
    LogState state = recovery.recoverState(persistenceId, snapshotState, clock.nowMs());
    recovery.deleteDamagedSnapshots(persistenceId, damaged, state);
    if (state == snapshotState) {
      return stored;
    }
    SnapshotFiles.Key key = new SnapshotFiles.Key(state.sequenceNr(), System.currentTimeMillis());
    return Optional.of(SelectedSnapshot.create(metadata(persistenceId, key), state));
  }

  private SelectedSnapshot deserialize(SerializedSnapshot stored) {
    Content content = stored.content();
    try {
      return SelectedSnapshot.create(
          stored.metadata(),
          serialization
              .deserialize(content.payload(), content.serializerId(), content.manifest())
              .get());
    } catch (Exception e) {
      SerializerFailures.redactIfFromApplication(content.serializerId(), e);
      throw e;
    }
  }

  /**
   * Reads the newest undamaged snapshot that matches the criteria, without deserializing it.
   *
   * @throws MissingSnapshotException if all matching snapshots are damaged, and replay cannot
   *     replace them because events have been deleted
   */
  private Optional<SerializedSnapshot> load(
      String persistenceId,
      SnapshotSelectionCriteria criteria,
      Consumer<SnapshotFiles.Key> onDamaged)
      throws IOException {
    List<SnapshotFiles.Key> candidates = listMatching(persistenceId, matching(criteria));
    for (SnapshotFiles.Key key : candidates) {
      Optional<Content> content = files.load(persistenceId, key);
      if (content.isPresent()) {
        return Optional.of(new SerializedSnapshot(metadata(persistenceId, key), content.get()));
      }
      onDamaged.accept(key);
      LOG.warn(
          "Snapshot of [{}] in {} is damaged; trying the previous one",
          persistenceId,
          files.file(persistenceId, key));
    }
    long deletedSequenceNr =
        candidates.isEmpty() ? 0 : storage.logs().log(persistenceId).loadDeletedSequenceNr();
    if (deletedSequenceNr > 0) {
      throw new MissingSnapshotException(
          persistenceId,
          deletedSequenceNr,
          "all snapshots are damaged; the newest one is "
              + files.file(persistenceId, candidates.get(0)));
    }
    return Optional.empty();
  }

  private static SnapshotMetadata metadata(String persistenceId, SnapshotFiles.Key key) {
    return new SnapshotMetadata(persistenceId, key.sequenceNr(), key.timestamp());
  }

  private static Predicate<SnapshotFiles.Key> matching(SnapshotSelectionCriteria criteria) {
    return key ->
        key.sequenceNr() >= criteria.minSequenceNr()
            && key.sequenceNr() <= criteria.maxSequenceNr()
            && key.timestamp() >= criteria.minTimestamp()
            && key.timestamp() <= criteria.maxTimestamp();
  }

  private List<SnapshotFiles.Key> listMatching(
      String persistenceId, Predicate<SnapshotFiles.Key> predicate) throws IOException {
    return files.list(persistenceId).stream().filter(predicate).toList();
  }

  @Override
  public Future<Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
    return runInOrder(
        metadata.persistenceId(),
        () ->
            callAsync(serializationExecutor, () -> serialize(snapshot))
                .thenCompose(content -> save(metadata, content)));
  }

  private Content serialize(Object snapshot) throws IOException {
    Serializer serializer = serialization.serializerFor(snapshot.getClass());
    try {
      return new Content(
          serializer.identifier(),
          Serializers.manifestFor(serializer, snapshot),
          serialization.serialize(snapshot).get());
    } catch (Exception e) {
      SerializerFailures.redactIfFromApplication(serializer.identifier(), e);
      throw e;
    }
  }

  /**
   * Writes a snapshot, flushes the journal before the snapshot becomes visible, and deletes surplus
   * old snapshots.
   */
  private CompletionStage<Void> save(SnapshotMetadata metadata, Content content) {
    return callAsync(
        diskExecutor,
        () -> {
          storage.logs().fileHandles().checkUsable();
          String id = metadata.persistenceId();
          SnapshotFiles.Key key =
              new SnapshotFiles.Key(metadata.sequenceNr(), metadata.timestamp());
          files.save(id, key, content, () -> storage.logs().log(id).checkpoint());
          deleteOldSnapshots(id);
          return null;
        });
  }

  /** Deletes the oldest snapshots beyond the configured number to keep. */
  private void deleteOldSnapshots(String persistenceId) throws IOException {
    List<SnapshotFiles.Key> newestFirst = files.list(persistenceId);
    if (snapshotsToKeep > 0 && newestFirst.size() > snapshotsToKeep) {
      files.delete(persistenceId, newestFirst.subList(snapshotsToKeep, newestFirst.size()));
    }
  }

  @Override
  public Future<Void> doDeleteAsync(SnapshotMetadata metadata) {
    return delete(
        metadata.persistenceId(),
        key ->
            key.sequenceNr() == metadata.sequenceNr()
                && (metadata.timestamp() == 0 || key.timestamp() == metadata.timestamp()));
  }

  @Override
  public Future<Void> doDeleteAsync(String persistenceId, SnapshotSelectionCriteria criteria) {
    return delete(persistenceId, matching(criteria));
  }

  private Future<Void> delete(String persistenceId, Predicate<SnapshotFiles.Key> predicate) {
    Callable<Void> deletion =
        () -> {
          files.delete(persistenceId, listMatching(persistenceId, predicate));
          return null;
        };
    return runInOrder(persistenceId, () -> callAsync(diskExecutor, deletion));
  }

  /** Starts an operation once all earlier operations of the persistence ID have completed. */
  private <T> Future<T> runInOrder(String persistenceId, Supplier<CompletionStage<T>> operation) {
    Promise<T> result = Futures.promise();
    sequencer
        .run(persistenceId, operation)
        .handle(
            (value, wrapper) ->
                wrapper == null ? result.success(value) : result.failure(wrapper.getCause()));
    return result.future();
  }

  private static <T> CompletionStage<T> callAsync(Executor executor, Callable<T> action) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return action.call();
          } catch (Exception e) {
            throw new CompletionException(e);
          }
        },
        executor);
  }
}
