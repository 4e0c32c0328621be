package io.tidemark.internal.partition.actor;

import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.partition.leader.Uploads;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes one replica's uploads to the object store, and its downloads during a restore. The
 * backup module implements this interface, so that a replica knows neither the store nor its
 * formats.
 *
 * <p>An instance is a part of the replica's actor, and is used only on that actor's thread. Store
 * operations run on other threads, so that a slow store cannot block replication.
 */
public interface ReplicaBackups {

  /** Connects all replicas of a node to its backups. It must be thread-safe. */
  interface Factory {
    /** Returns what schedules each leader's uploads, or null if the node has no object store. */
    Uploads.@Nullable Factory uploads();

    /**
     * Creates the instance for the replica whose actor has this context.
     *
     * @param failureListener receives the failures of uploads, because they may reveal damaged
     *     files in the log
     */
    ReplicaBackups open(
        ActorContext<ReplicaMessage> context,
        PartitionId partition,
        LogAccess log,
        Consumer<Throwable> failureListener);
  }

  /**
   * Tells the replica's actor that an upload or a download has ended.
   *
   * @param input returns the input for the replica's core, and is called inside the actor
   */
  record Completed(Supplier<ReplicaInput> input) implements PartitionReplicaMessage {}

  /**
   * Starts a {@link ReplicaEffect.UploadTask} or a {@link ReplicaEffect.ReadBackup}. The result
   * must reach the replica's actor as a {@link Completed} message.
   */
  void execute(ReplicaEffect.Maintenance effect);

  /** Frees the backup data that was downloaded in advance, unless the replica may restore now. */
  default void maybeReleaseReadAhead(boolean hasRestoreTurn) {}

  /** Stops uploads and downloads, because the replica has stopped. */
  default void close() {}
}
