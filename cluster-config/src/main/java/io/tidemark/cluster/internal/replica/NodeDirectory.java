package io.tidemark.cluster.internal.replica;

import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.tidemark.common.NodeFailure;
import io.tidemark.internal.controller.member.QuorumMemberDirectory;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.quorum.ClusterIdentityCheck;
import io.tidemark.internal.storage.directory.ClockCheckpoint;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.supervision.FatalFailure;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.version.FeatureLevel;
import io.tidemark.internal.wire.ActorSystemIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import scala.concurrent.ExecutionContextExecutor;

/**
 * Updates the files in a node's storage directory that say which cluster the directory belongs to
 * and how current it is. Writes run on a blocking dispatcher, so that they do not delay the
 * controller quorum's elections or heartbeats.
 *
 * <p>It stores three values that must survive a restart. The <em>generation</em> increases whenever
 * an operator rebuilds the quorum by force after losing most voters. The <em>feature level</em> is
 * the cluster-wide version of the storage and wire formats. The last wall-clock time that the node
 * considered correct lets it notice a wrong clock after a restart.
 *
 * <p>If the directory turns out to be outdated, for example because it has missed such a rebuild,
 * this class gives the directory a new ID, so that the cluster treats it as an empty disk, and
 * shuts the node down. It also shuts down a new node whose broker ID another node is using.
 */
public final class NodeDirectory implements QuorumMemberDirectory {
  private static final String DUPLICATE_ID_FILE = "duplicate-id";

  /**
   * How long a new node waits for its broker ID to become free, because the node that it replaces
   * may still be shutting down.
   */
  private static final Duration DUPLICATE_ID_GRACE_PERIOD = Duration.ofSeconds(20);

  private final Logger log = EscapingLogger.summarizing(NodeDirectory.class);
  private final ActorSystem<?> system;
  private final StorageDirectory directory;
  private final AtomicBoolean isWritingGeneration = new AtomicBoolean();
  private final AtomicBoolean isWritingLevel = new AtomicBoolean();
  private final AtomicBoolean isWritingTime = new AtomicBoolean();
  private final AtomicBoolean isDuplicate = new AtomicBoolean();
  private final ActorSystemIdentity identity;
  private final CompletableFuture<NodeFailure> rejection;
  private volatile long generation;
  private volatile ClockCheckpoint lastCheckpoint = ClockCheckpoint.UNKNOWN;

  public NodeDirectory(
      ActorSystem<?> system, StorageDirectory directory, CompletableFuture<NodeFailure> rejection) {
    this.identity = ActorSystemIdentity.get(system);
    this.rejection = rejection;
    this.system = system;
    this.directory = directory;
    this.generation = directory.identity().generation();
  }

  @Override
  public @Nullable UUID clusterId() {
    return directory.identity().clusterId().orElse(null);
  }

  @Override
  public long generation() {
    return generation;
  }

  @Override
  public void adoptGeneration(long newGeneration) {
    writeUnlessBusy(
        isWritingGeneration,
        () -> {
          try {
            directory.recordGeneration(newGeneration);
            generation = directory.identity().generation();
          } catch (IOException e) {
            BackgroundFailures.get(system).reportBriefly("Storing the quorum's generation", e);
            log.warn(
                "Cannot write the quorum's generation to {}; the node tries again: {}",
                directory.path(),
                e.toString());
          }
          isWritingGeneration.set(false);
        });
  }

  /**
   * Gives the directory a new ID and shuts the actor system down. The shutdown reason is that of a
   * downed node, because applications already restart in that case.
   */
  @Override
  public void renewDirectoryId(long newGeneration, String reason) {
    writeUnlessBusy(
        isWritingGeneration,
        () -> {
          log.warn(
              "The directory {} {}. It gets a new ID and counts as empty, but keeps its logs. The node terminates its actor system; when it starts again, it catches up by itself",
              directory.path(),
              reason);
          try {
            directory.renewDirectoryId(newGeneration);
          } catch (IOException e) {
            log.error(
                "Cannot write a new ID to {}; the next start tries again", directory.path(), e);
          }
          CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.clusterDowningReason());
        });
  }

  @Override
  public long rejectedGeneration() {
    return directory.identity().rejectedGeneration();
  }

  @Override
  public void rejectGeneration(long rivalGeneration, String reason) {
    BackgroundFailures.get(system).reportBriefly("A forced recovery", reason);
    if (rivalGeneration > rejectedGeneration()) {
      writeUnlessBusy(
          isWritingGeneration,
          () -> {
            try {
              directory.rejectGeneration(rivalGeneration);
            } catch (IOException e) {
              BackgroundFailures.get(system).reportBriefly("Storing the quorum's generation", e);
              log.warn(
                  "Cannot write to {}; the node tries again: {}", directory.path(), e.toString());
            }
            isWritingGeneration.set(false);
          });
    }
  }

  @Override
  public void reportRejectedByVoters(String reason) {
    rejection.completeAsync(
        () -> new FatalFailure(NodeFailure.Reason.DIRECTORY_REJECTED, reason),
        system.executionContext());
  }

  @Override
  public void publishIdentityCheck(ClusterIdentityCheck check) {
    identity.setNodeCheck(check);
  }

  @Override
  public void reportDuplicateBrokerId(String reason) {
    if (isDuplicate.compareAndSet(false, true)) {
      log.warn(
          "This node fails in {} s, unless its ID becomes free: {}",
          DUPLICATE_ID_GRACE_PERIOD.toSeconds(),
          reason);
      system
          .scheduler()
          .scheduleOnce(
              DUPLICATE_ID_GRACE_PERIOD, () -> failUnlessAccepted(reason), blockingDispatcher());
    }
  }

  /**
   * Fails the node because of its duplicate broker ID, unless the controller has accepted it in the
   * meantime. It also leaves a marker file. Without that file, a process supervisor would keep
   * restarting the node, which would take over the broker ID as soon as the real owner was down.
   */
  private void failUnlessAccepted(String reason) {
    if (clusterId() == null) {
      try {
        DurableFiles.replace(directory.path().resolve(DUPLICATE_ID_FILE), ByteBuffer.allocate(0));
      } catch (IOException e) {
        log.error("Cannot note in {} that its broker ID is taken", directory.path(), e);
      }
      FatalFailureMonitor.get(system).fail(NodeFailure.Reason.DUPLICATE_BROKER_ID, reason);
    }
  }

  /**
   * Checks that no earlier start with this directory has failed because another node had the same
   * broker ID.
   *
   * @throws IllegalStateException if such a start has left its marker file
   */
  public void requireNoDuplicateIdMarker() {
    Path markerFile = directory.path().resolve(DUPLICATE_ID_FILE);
    if (clusterId() == null && Files.exists(markerFile)) {
      throw new IllegalStateException(
          "Another node was running with this tidemark.broker.id. Give this node a new ID and an empty directory. If it replaces the other one, stop that, and delete "
              + markerFile);
    }
  }

  /**
   * Reports a failure if this node is the only voter but its directory ID has changed. No
   * controller can then be elected to make it a voter again.
   */
  void checkSoleVoterDirectory(List<Voter> voters, int brokerId) {
    String taskName = "The election of a controller";
    if (voters.size() == 1
        && voters.get(0).id() == brokerId
        && !voters.get(0).directoryId().equals(directory.directoryId())) {
      BackgroundFailures.get(system)
          .report(
              taskName,
              "its directory has a new ID, as after the loss of meta.properties. Put that file back. If you cannot, and no other node votes, run 'tidemark quorum recover'");
    } else {
      BackgroundFailures.get(system).clear(taskName);
    }
  }

  /**
   * Stores the feature level if it has risen. Call this on every metadata change, so that a failed
   * write is retried.
   */
  public void recordFeatureLevel(FeatureLevel level) {
    if (level.number() > directory.identity().level().number()) {
      writeUnlessBusy(
          isWritingLevel,
          () -> {
            try {
              directory.recordFeatureLevel(level);
            } catch (IOException e) {
              BackgroundFailures.get(system).reportBriefly("Storing the feature level", e);
              log.warn(
                  "Cannot write the feature level to {}; the node tries again: {}",
                  directory.path(),
                  e.toString());
            }
            isWritingLevel.set(false);
          });
    }
  }

  /**
   * Periodically stores the time that the node trusts, so that a wrong clock is still noticed after
   * a restart.
   */
  public void recordTime(ClockCheckpoint checkpoint) {
    if (checkpoint.supersedes(lastCheckpoint)) {
      writeUnlessBusy(
          isWritingTime,
          () -> {
            // Set this first, so that a failed write is not retried at every heartbeat.
            lastCheckpoint = checkpoint;
            try {
              directory.recordTime(checkpoint);
            } catch (IOException e) {
              BackgroundFailures.get(system).reportBriefly("Storing the time", e);
            }
            isWritingTime.set(false);
          });
    }
  }

  /**
   * Runs a write in the background, unless another write holds the same flag. Skipping is safe,
   * because the message that triggered the write is repeated.
   */
  private void writeUnlessBusy(AtomicBoolean isWriting, Runnable write) {
    if (isWriting.compareAndSet(false, true)) {
      blockingDispatcher().execute(write);
    }
  }

  private ExecutionContextExecutor blockingDispatcher() {
    return system
        .dispatchers()
        .lookup(DispatcherSelector.fromConfig("tidemark.blocking-dispatcher"));
  }
}
