package io.tidemark.internal.cli.quorum;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Terminated;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.controller.recovery.ForcedQuorumRecovery;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.log.actor.PartitionLog;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.metadata.MetadataBatchCodec;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.internal.storage.directory.DirectoryIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Gives the {@code tidemark quorum} commands blocking read and write access to the cluster metadata
 * log of a stopped node.
 *
 * <p>It starts a local actor system, and opens the directory with the same lock, crash recovery and
 * journal as a node. It therefore cannot run at the same time as the node, and everything that it
 * writes is in a format that the node can read.
 */
public final class StoredQuorumLog implements AutoCloseable {
  private static final int READ_BYTES = 1 << 20;

  private final Path directory;
  private final String persistenceId;
  private final ActorSystem<PartitionLog.Notice> system;
  private final CompletableFuture<LogState> failed = new CompletableFuture<>();

  /** Completes with the log's state after the recovery or write that is in progress. */
  private volatile CompletableFuture<LogState> state = new CompletableFuture<>();

  private volatile @Nullable ActorRef<PartitionLog.Command> log;

  StoredQuorumLog(Path directory, int brokerId) {
    this.directory = directory;
    this.persistenceId = persistenceIdOf(brokerId);
    Config overrides =
        ConfigFactory.parseMap(
            Map.of(
                "tidemark.storage.directory",
                directory.toString(),
                "akka.actor.provider",
                "local",
                "akka.logger-startup-timeout",
                "60 s"));
    this.system =
        ActorSystem.create(guardian(), "quorum", overrides.withFallback(ConfigFactory.load()));
  }

  /** Returns the persistence ID of a broker's metadata log. */
  public static String persistenceIdOf(int brokerId) {
    return PartitionReplica.persistenceId(PartitionId.METADATA, brokerId);
  }

  /**
   * Returns the guardian actor, which starts the log's actor and passes its results to the waiting
   * caller.
   */
  private Behavior<PartitionLog.Notice> guardian() {
    return Behaviors.setup(
        context -> {
          log =
              context.spawn(
                  PartitionLog.create(
                      persistenceId,
                      "tidemark.journal.quorum",
                      "tidemark.log-snapshot-store",
                      context.getSelf()),
                  "log");
          context.watch(log);
          return Behaviors.receive(PartitionLog.Notice.class)
              .onMessage(PartitionLog.Recovered.class, it -> onStateChanged(it.state()))
              .onMessage(PartitionLog.Persisted.class, it -> onStateChanged(it.state()))
              .onSignal(
                  Terminated.class,
                  terminated -> {
                    failed.completeExceptionally(
                        new IOException("the controller quorum's log cannot be read or written"));
                    return Behaviors.same();
                  })
              .build();
        });
  }

  private Behavior<PartitionLog.Notice> onStateChanged(LogState next) {
    state.complete(next);
    return Behaviors.same();
  }

  /**
   * Waits until the log is recovered and the last event is durable, and returns the log's state.
   */
  LogState awaitState() throws IOException, InterruptedException {
    try {
      return state.applyToEither(failed, it -> it).get();
    } catch (ExecutionException e) {
      Throwable cause = requireNonNullElse(e.getCause(), e);
      throw new IOException(directory + ": " + cause.getMessage(), cause);
    }
  }

  /** Persists an event, and waits until it is durable. */
  void write(LogEvent event) throws IOException, InterruptedException {
    awaitState();
    state = new CompletableFuture<>();
    requireNonNull(log, "the actor has reported its recovery")
        .tell(new PartitionLog.Persist(event));
    awaitState();
  }

  /**
   * Makes this node the only voter. The caller must first record a new generation in the storage
   * directory, which is the number that distinguishes the recovered quorum from the old one.
   */
  void makeOnlyVoter(MetadataImage image) throws IOException, InterruptedException {
    DirectoryIdentity identity = storage().directory().identity();
    int brokerId = identity.brokerId().orElseThrow();
    Voter survivor =
        new Voter(brokerId, identity.directoryId(), image.requireBroker(brokerId).address());
    write(
        new LogEvent.SnapshotInstalled(
            ForcedQuorumRecovery.createSnapshot(awaitState(), image, survivor)));
  }

  /**
   * Rebuilds the cluster metadata from the snapshot and all later records, including uncommitted
   * ones.
   */
  MetadataImage readImage() throws IOException, InterruptedException {
    LogState logState = awaitState();
    QuorumLogSnapshot snapshot = logState.snapshot();
    MetadataImage image =
        snapshot.endOffset() == 0
            ? MetadataImage.EMPTY
            : MetadataSnapshotCodec.load(snapshot.content(), snapshot.endOffset());
    BatchReader reader = new BatchReader(storage().eventReader(), persistenceId);
    while (image.nextOffset() < logState.endOffset()) {
      ByteBuffer batches =
          reader.read(logState, image.nextOffset(), logState.endOffset(), READ_BYTES);
      if (!batches.hasRemaining()) {
        throw new IOException(
            "%s: the metadata log lacks offset %s".formatted(directory, image.nextOffset()));
      }
      image = MetadataBatchCodec.applyBatches(image, batches, logState.endOffset()).after();
    }
    return image;
  }

  LocalStorage storage() {
    return LocalStorage.get(system);
  }

  @Override
  public void close() {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
  }
}
