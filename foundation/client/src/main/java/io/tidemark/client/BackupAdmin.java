package io.tidemark.client;

import akka.Done;
import io.tidemark.common.Backup;
import io.tidemark.common.BackupCheckResult;
import io.tidemark.common.BackupProgress;
import io.tidemark.common.ContinuousBackupStatus;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.BackupTaskState;
import io.tidemark.internal.protocol.metadata.BackupTask;
import io.tidemark.internal.protocol.metadata.BackupTask.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Takes, lists, verifies and restores backups. Obtain an instance from {@link
 * TidemarkAdmin#backups}.
 *
 * <pre>{@code
 * CompletionStage<Backup> backup =
 *     admin.backups().take(progress -> System.out.println(progress.step()));
 * }</pre>
 *
 * <p>The nodes do the work, so only they need access to the backup store. An operation has no
 * timeout as long as the controller keeps responding. The operation continues if the client stops.
 * Repeating {@code verify} or {@code restore} with the same arguments joins the running operation,
 * whereas {@code take} requests a new backup. A {@code progress} callback is called about ten times
 * a second.
 *
 * <p>Stages fail with {@link BackupException}. This class is thread-safe.
 */
public final class BackupAdmin {

  private static final Executor POLL_DELAY_EXECUTOR =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Runnable::run);

  private final MetadataClient metadata;
  private final ElasticThreadPool pool;

  BackupAdmin(MetadataClient metadata, ElasticThreadPool pool) {
    this.pool = pool;
    this.metadata = metadata;
  }

  /**
   * Takes a backup of every record that was committed before this call, and completes when the
   * whole backup is in the store. An open transaction delays the backup until the transaction ends.
   *
   * <p>If a partition stays unavailable, the backup may contain that partition as of the previous
   * backup. The last progress report and {@link #status} then name the partition.
   */
  public CompletionStage<Backup> take(Consumer<BackupProgress> progress) {
    return pool.deliver(
        runTask(new BackupTask(Kind.TAKE, ""), progress).thenApply(it -> it.backups().get(0)));
  }

  /**
   * Returns the complete backups of all clusters in a store, oldest first.
   *
   * @param url the store's URL, or an empty string for the cluster's own store
   */
  public CompletionStage<List<Backup>> list(String url) {
    return pool.deliver(
        runTask(new BackupTask(Kind.LIST, url), progress -> {})
            .thenApply(BackupTaskState::backups));
  }

  /**
   * Reads and checks every object that the backups in a store depend on. Corrupt or missing objects
   * are reported in the result. If they belong to this cluster's latest backup, the partition
   * leaders upload their records again.
   *
   * @param url the store's URL, or an empty string for the cluster's own store
   */
  public CompletionStage<BackupCheckResult> verify(String url, Consumer<BackupProgress> progress) {
    return pool.deliver(
        runTask(new BackupTask(Kind.VERIFY, url), progress).thenApply(BackupTaskState::check));
  }

  /**
   * Restores a cluster or a single topic. The stage completes with the backup that was used, once
   * all restored partitions have leaders. Retention and compaction of the restored topics stay
   * paused until {@link #finishRestore}. So do the consumers, timers, jobs and leader elections of
   * a restored cluster.
   *
   * <p>A restore never overwrites data, so a whole cluster can be restored only while no topic has
   * a record and no entity has used the journal. An application that embeds its nodes should set
   * {@code tidemark.restore.from} instead.
   */
  public CompletionStage<Backup> restore(
      RestoreOptions options, Consumer<BackupProgress> progress) {
    return pool.deliver(runTask(options.task(), progress).thenApply(it -> it.backups().get(0)));
  }

  /**
   * Resumes the work that a restore has paused: retention, compaction, the expiry of consumer
   * groups, and any paused consumers, timers and jobs. <b>Records that are older than their topic's
   * retention time are then deleted.</b> Make sure first that the original cluster is shut down, or
   * both clusters will do the same work. Fails while a restore is running.
   */
  public CompletionStage<Done> finishRestore() {
    return pool.deliver(
        sendOrFail(new ControllerRequest.FinishRestore()).thenApply(done -> Done.getInstance()));
  }

  /**
   * Cancels the running restore, if there is one, and fails the stages that are waiting for it. A
   * partly restored topic is deleted. A partly restored cluster keeps rejecting requests, and its
   * nodes must be restarted with empty data directories.
   */
  public CompletionStage<Done> cancelRestore() {
    return pool.deliver(
        runTask(new BackupTask(Kind.CANCEL_RESTORE, ""), progress -> {})
            .thenApply(done -> Done.getInstance()));
  }

  /** Returns whether continuous backup is enabled, and the time of the last complete backup. */
  public CompletionStage<ContinuousBackupStatus> status() {
    return pool.deliver(
        sendOrFail(new ControllerRequest.DescribeBackups())
            .thenApply(it -> ((ControllerResponse.BackupsDescribed) it).status()));
  }

  /** Starts a task on the controller, and completes with the task's final state. */
  private CompletionStage<BackupTaskState> runTask(
      BackupTask task, Consumer<BackupProgress> progress) {
    TaskPoller poller = new TaskPoller(task, progress);
    poller.poll();
    return poller.result;
  }

  /**
   * Polls the controller until one backup task is done. Each poll starts a new stage, because a
   * chain of stages would keep growing during a task that takes hours.
   */
  private final class TaskPoller {
    private final UUID id = UUID.randomUUID();
    private final CompletableFuture<BackupTaskState> result = new CompletableFuture<>();
    private final List<Backup> backups = new ArrayList<>();
    private final BackupTask task;
    private final Consumer<BackupProgress> progress;

    private TaskPoller(BackupTask task, Consumer<BackupProgress> progress) {
      this.task = task;
      this.progress = progress;
    }

    private void poll() {
      Backup after = backups.isEmpty() ? null : backups.get(backups.size() - 1);
      sendOrFail(new ControllerRequest.RunBackupTask(id, task, after))
          .thenAcceptAsync(it -> handleTaskState((BackupTaskState) it), pool)
          .exceptionally(
              failure -> {
                result.completeExceptionally(failure);
                return null;
              });
    }

    private void handleTaskState(BackupTaskState state) {
      progress.accept(state.progress());
      backups.addAll(state.backups());
      if (state.done()) {
        result.complete(
            new BackupTaskState(
                state.error(),
                true,
                state.progress(),
                List.copyOf(backups),
                state.check(),
                state.warning()));
      } else if (!result.isDone()) {
        POLL_DELAY_EXECUTOR.execute(this::poll);
      }
    }
  }

  /** Sends a request to the controller, and turns a rejection into a {@link BackupException}. */
  private CompletionStage<ControllerResponse> sendOrFail(ControllerRequest request) {
    return metadata
        .sendToController(request, BackupException::new)
        .thenApply(
            response -> {
              if (response instanceof ControllerResponse.Failed failed) {
                throw new BackupException(failed.error(), failed.message());
              }
              return response;
            });
  }
}
