package io.tidemark.internal.storage.plugin;

import akka.actor.ActorRef;
import akka.actor.ExtendedActorSystem;
import akka.persistence.AtomicWrite;
import akka.persistence.JournalProtocol.ReplayMessages;
import akka.persistence.JournalProtocol.ReplayMessagesFailure;
import akka.persistence.JournalProtocol.WriteMessages;
import akka.persistence.PersistentRepr;
import akka.persistence.journal.japi.AsyncWriteJournal;
import com.typesafe.config.Config;
import io.tidemark.common.StorageException;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.internal.storage.PluginSettings;
import io.tidemark.internal.storage.commit.FlushPolicy;
import io.tidemark.internal.storage.commit.JournalWriter;
import io.tidemark.internal.storage.commit.JournalWriterPool;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.log.SegmentLog.WriterChoice;
import io.tidemark.internal.storage.log.WriteRejectedException;
import io.tidemark.internal.storage.repair.MissingSnapshotException;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import scala.PartialFunction;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;
import scala.runtime.BoxedUnit;

/**
 * The Akka Persistence journal plugin that stores events in segment files on the node's own disk.
 * It holds the logs of Tidemark's replicas, and can also serve an application's persistent actors.
 * So that the journal actor stays responsive, the application's serializers run in the {@link
 * ElasticThreadPool}, and {@link JournalWriter} threads do the work that waits for the disk.
 *
 * <p>The journal rejects an event that cannot be serialized; its sequence number stays used. Any
 * other error fails the write and stops the persistent actor. The actor's recovery then finds out
 * which events are on disk.
 */
public final class SegmentJournal extends AsyncWriteJournal {
  private static final String BLOCKING_DISPATCHER = "tidemark.blocking-dispatcher";

  /**
   * When more requests than this are waiting for serialization, writes are queued for the writer
   * threads instead of committed directly, because the groups are then worth waking a thread.
   */
  private static final int MAX_INLINE_BACKLOG = 64;

  private final String pluginPath;
  private final RelocatableActorDetector relocatableActors;
  private final LocalStorage storage;
  private final JournalEventCodec codec;
  private final FlushPolicy policy;
  private final JournalWriterPool writers;
  private final Executor replayExecutor;
  private final ElasticThreadPool.TaskQueue serializationQueue;

  /** Keeps a recovery or a deletion from overtaking a write that is still being serialized. */
  private final PerEntitySequencer sequencer = new PerEntitySequencer();

  private final Object responseLock = new Object();

  /**
   * Whether this instance stores the logs of partitions or of the controller quorum. Their events
   * are needed to free disk space, so they may use the reserve of a full disk.
   */
  private final boolean storesReplicatedLogs;

  private final boolean storesPartitions;

  /** Creates the journal actor. Akka calls this with the plugin's configuration and its path. */
  public SegmentJournal(Config config, String pluginPath) {
    ExtendedActorSystem system = (ExtendedActorSystem) context().system();
    this.pluginPath = pluginPath;
    storesPartitions = pluginPath.startsWith(PluginSettings.LOG_JOURNAL_PREFIX);
    storesReplicatedLogs = storesPartitions || pluginPath.equals(PluginSettings.QUORUM_JOURNAL);
    if (storesReplicatedLogs) {
      // Watch before anything can throw, because Akka does not retry a failed constructor.
      FatalFailureMonitor.get(system).watch(self());
    }
    relocatableActors = new RelocatableActorDetector(system);
    storage = LocalStorage.get(context().system());
    codec = new JournalEventCodec(system, storage.writeBuffers());
    String writerSettingsPath =
        pluginPath.replace(PluginSettings.LOG_JOURNAL_PREFIX, "tidemark.journal.");
    Config settings =
        pluginPath.equals(writerSettingsPath)
            ? config.atPath(pluginPath)
            : system.settings().config();
    policy = PluginSettings.flushPolicy(settings, writerSettingsPath);
    if (policy == FlushPolicy.OS) {
      try {
        storage.directory().recordUnflushedJournal(pluginPath);
      } catch (IOException e) {
        throw new StorageException(
            "Journal " + pluginPath + " cannot write to its storage directory: " + e, e);
      }
    }
    writers =
        storage.writerPool(
            writerSettingsPath, PluginSettings.writerCount(settings, writerSettingsPath), policy);
    ElasticThreadPool pool = ApplicationDispatcher.pool(system);
    serializationQueue = pool.newLane();
    replayExecutor =
        storesReplicatedLogs
            ? system.dispatchers().lookup(BLOCKING_DISPATCHER)
            : pool.newParallelLane();
  }

  @Override
  public void preStart() {
    FatalFailureMonitor.get(context().system()).watch(self());
  }

  /**
   * Handles writes directly, which is faster than through Akka's base class; see {@link
   * JournalWriteRequest}.
   */
  @Override
  public void aroundReceive(PartialFunction<Object, BoxedUnit> receive, Object message) {
    if (message instanceof WriteMessages request) {
      // Only Tidemark's typed actors write to the partitions' journals.
      JournalWriteRequest write =
          new JournalWriteRequest(
              request, self(), responseLock, /* confirmsBatch= */ !storesPartitions);
      if (mustReject(request.persistentActor())) {
        write.respondWithFailure(rejectionFor(request.persistentActor()));
      } else if (storesReplicatedLogs || write.writes().isEmpty()) {
        handleWriteRequest(write);
      } else {
        sequencer
            .run(
                write.writes().get(0).persistenceId(),
                () ->
                    CompletableFuture.runAsync(() -> handleWriteRequest(write), serializationQueue))
            .exceptionally(
                failure -> {
                  write.respondWithFailure(failure);
                  return null;
                });
      }
    } else if (message instanceof ReplayMessages replay && mustReject(replay.persistentActor())) {
      ActorRef actor = replay.persistentActor();
      actor.tell(new ReplayMessagesFailure(rejectionFor(actor)), self());
    } else {
      super.aroundReceive(receive, message);
    }
  }

  /**
   * Returns whether the actor would lose its events in this journal, because the storage is
   * temporary or the actor may move to another node. Replicas' logs are exempt: they are sharded
   * too, but stay on their node.
   */
  private boolean mustReject(ActorRef persistentActor) {
    return !storesReplicatedLogs
        && (storage.isTemporary() || relocatableActors.isRelocatable(persistentActor));
  }

  /**
   * Creates the exception that tells the user why the actor would lose its events in this journal.
   */
  private StorageException rejectionFor(ActorRef actor) {
    if (storage.isTemporary()) {
      return new StorageException(
          "%s cannot use the journal %s: tidemark.broker.storage is off, so its events would be lost when this node shuts down. Use the replicated journal (docs/entities.md)"
              .formatted(actor.path().toStringWithoutAddress(), pluginPath));
    }
    return RelocatableActorDetector.rejectionFor(actor, pluginPath);
  }

  /**
   * Serializes and stores a request's events, and responds to the persistent actor. The write runs
   * on this thread if it need not wait for the disk, and otherwise on a writer thread.
   */
  private void handleWriteRequest(JournalWriteRequest request) {
    if (!storesReplicatedLogs && storage.diskSpace().hasOnlyReserveLeft()) {
      request.respondWithFailure(
          new WriteRejectedException("Write rejected. " + storage.diskFullMessage()));
      return;
    }
    List<EncodedAtomicWrite> encodedWrites = new ArrayList<>();
    List<@Nullable Throwable> rejections = new ArrayList<>();
    boolean anyRejected = false;
    for (AtomicWrite write : request.writes()) {
      try {
        encodedWrites.add(codec.encode(write, this::adaptToJournal));
        rejections.add(null);
      } catch (Throwable e) {
        anyRejected = true;
        encodedWrites.add(
            new EncodedAtomicWrite(
                write.persistenceId(),
                write.lowestSequenceNr(),
                write.highestSequenceNr(),
                /* bytes= */ null));
        rejections.add(e);
      }
    }
    if (!storesReplicatedLogs) {
      // Clear any interrupt left by an application's serializer, which would close the file channel
      // during the write.
      Thread.interrupted();
    }
    if (encodedWrites.isEmpty()) {
      request.respondWithResults(List.of());
      return;
    }
    List<@Nullable Throwable> results = anyRejected ? rejections : List.of();
    JournalWriter writer = writerFor(encodedWrites.get(0).persistenceId());
    boolean committedInline;
    try {
      committedInline =
          (storesReplicatedLogs || serializationQueue.queuedTaskCount() <= MAX_INLINE_BACKLOG)
              && writer.tryCommitInline(encodedWrites, () -> request.respondWithResults(results));
    } catch (IOException | RuntimeException | Error e) {
      request.respondWithFailure(e);
      return;
    }
    if (!committedInline) {
      writer
          .write(encodedWrites)
          .whenComplete(
              (written, failure) -> {
                if (failure == null) {
                  request.respondWithResults(results);
                } else {
                  request.respondWithFailure(failure);
                }
              });
    }
  }

  private JournalWriter writerFor(String persistenceId) {
    WriterChoice choice = storage.logs().log(persistenceId).chooseWriter(WriterChoice.BY_HASH);
    // Without flushes, logs would gain nothing from one writer, and only wait for each other.
    return choice == WriterChoice.SHARED && policy == FlushPolicy.EACH_COMMIT
        ? writers.sharedWriter()
        : writers.writerFor(persistenceId);
  }

  /**
   * Submits a call to the ID's writer after all earlier writes of the ID, and before later ones.
   */
  private <T> CompletionStage<T> submitInOrder(
      String persistenceId, Function<JournalWriter, CompletionStage<T>> call) {
    JournalWriter writer = writerFor(persistenceId);
    return sequencer
        .run(persistenceId, () -> CompletableFuture.completedFuture(call.apply(writer)))
        .thenCompose(started -> started);
  }

  @Override
  public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(Iterable<AtomicWrite> writes) {
    throw new UnsupportedOperationException("The base class must not receive write requests");
  }

  @Override
  public Future<Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
    SegmentLog log = storage.logs().log(persistenceId);
    // Never deletes events that are written after this call, even if the given number is higher.
    return FutureConverters.asScala(
        submitInOrder(
                persistenceId,
                writer ->
                    writer.execute(() -> Math.min(toSequenceNr, log.acknowledgedSequenceNr())))
            .thenCompose(to -> storage.deleteEntriesTo(log, to)));
  }

  @Override
  public Future<Long> doAsyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr) {
    return FutureConverters.asScala(
        submitInOrder(persistenceId, writer -> writer.recover(persistenceId))
            .thenApply(
                highestSequenceNr ->
                    requireLogReachesSnapshot(persistenceId, fromSequenceNr, highestSequenceNr)));
  }

  /**
   * Returns the log's highest sequence number, after checking that it is not below the snapshot's,
   * which would mean that events have been lost.
   */
  private static long requireLogReachesSnapshot(
      String persistenceId, long snapshotSequenceNr, long highestSequenceNr) {
    if (highestSequenceNr < snapshotSequenceNr) {
      throw new MissingEntriesException(persistenceId, highestSequenceNr, snapshotSequenceNr);
    }
    return highestSequenceNr;
  }

  /**
   * Replays without waiting for pending writes. That is safe because Akka first reads the highest
   * sequence number, which does wait for them.
   */
  @Override
  public Future<Void> doAsyncReplayMessages(
      String persistenceId,
      long fromSequenceNr,
      long toSequenceNr,
      long maxEvents,
      Consumer<PersistentRepr> replay) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    replayExecutor.execute(
        () -> {
          try {
            replay(persistenceId, fromSequenceNr, toSequenceNr, maxEvents, replay);
            result.complete(null);
          } catch (Throwable e) {
            result.completeExceptionally(e);
          }
        });
    return FutureConverters.asScala(result);
  }

  private void replay(
      String persistenceId,
      long fromSequenceNr,
      long toSequenceNr,
      long maxEvents,
      Consumer<PersistentRepr> replay)
      throws IOException {
    SegmentLog log = storage.logs().log(persistenceId);
    if (fromSequenceNr > 1 && fromSequenceNr <= log.deletedSequenceNr()) {
      throw new MissingSnapshotException(
          persistenceId,
          log.deletedSequenceNr(),
          "the snapshot that covers them is missing or damaged");
    }
    long[] remaining = {maxEvents};
    log.read(
        fromSequenceNr,
        entry -> {
          if (entry.sequenceNr() > toSequenceNr || remaining[0] <= 0) {
            return false;
          }
          replay.accept(codec.decode(persistenceId, entry.entry()));
          return --remaining[0] > 0;
        });
  }
}
