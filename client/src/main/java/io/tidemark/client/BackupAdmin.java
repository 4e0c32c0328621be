package io.tidemark.client;

import akka.Done;
import io.tidemark.common.Backup;
import io.tidemark.common.BackupCheckResult;
import io.tidemark.common.BackupProgress;
import io.tidemark.common.ContinuousBackupStatus;
import io.tidemark.common.ErrorCode;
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
 * Takes, lists, checks and restores backups. {@link TidemarkAdmin#backups} returns it. The nodes do
 * the work, so they must be able to reach the store; this client need not.
 *
 * <p>All calls fail with {@link BackupException}. They have no time limit as long as the controller
 * answers. The work goes on when the client stops, and the same call then waits for it again. A
 * {@code progress} function is called about ten times a second.
 */
public final class BackupAdmin {

  private static final Executor LATER =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS);

  private final MetadataClient metadata;
  private final ElasticThreadPool pool;

  BackupAdmin(MetadataClient metadata, ElasticThreadPool pool) {
    this.pool = pool;
    this.metadata = metadata;
  }

  /**
   * Takes a backup, and completes when all of it is in the store. It has every record that was
   * committed before this call. An open transaction delays it until the transaction ends.
   *
   * <p>A partition that stays unavailable may be in it as in the last backup. The last step that
   * {@code progress} gets, and {@link #status}, then name that partition.
   */
  public CompletionStage<Backup> take(Consumer<BackupProgress> progress) {
    return pool.deliver(
        run(new BackupTask(Kind.TAKE, ""), progress).thenApply(it -> it.backups().get(0)));
  }

  /**
   * The complete backups of all clusters in a store, oldest first.
   *
   * @param url empty for the cluster's own store
   */
  public CompletionStage<List<Backup>> list(String url) {
    return pool.deliver(
        run(new BackupTask(Kind.LIST, url), progress -> {}).thenApply(BackupTaskState::backups));
  }

  /**
   * Reads and checks every object that a backup in the store needs. The leaders then upload the
   * lost records of the cluster's last backup again.
   *
   * @param url empty for the cluster's own store
   */
  public CompletionStage<BackupCheckResult> verify(String url, Consumer<BackupProgress> progress) {
    return pool.deliver(
        run(new BackupTask(Kind.VERIFY, url), progress).thenApply(BackupTaskState::check));
  }

  /**
   * Restores a cluster or a topic, and completes with the backup that was used when all partitions
   * have leaders. It never overwrites data: a whole cluster is restored only where no topic has a
   * record, and no entity has used the journal. Applications use the setting {@code
   * tidemark.restore.from} instead. Retention and compaction of the restored topics wait for {@link
   * #finishRestore}.
   */
  public CompletionStage<Backup> restore(
      RestoreOptions restore, Consumer<BackupProgress> progress) {
    return pool.deliver(run(restore.task(), progress).thenApply(it -> it.backups().get(0)));
  }

  /**
   * Lets retention, compaction and the expiry of groups run again after a restore, and timers,
   * calls, jobs and outboxes after a rehearsal. <b>Records that are older than their topic's
   * retention are then deleted.</b> Fails while a restore runs.
   */
  public CompletionStage<Done> finishRestore() {
    return pool.deliver(
        require(new ControllerRequest.FinishRestore()).thenApply(done -> Done.getInstance()));
  }

  /**
   * Stops the running restore, if there is one, and fails the calls that wait for it. The half copy
   * of a topic is deleted. A half restored cluster stays closed: start its nodes again with empty
   * directories.
   */
  public CompletionStage<Done> cancelRestore() {
    return pool.deliver(
        run(new BackupTask(Kind.CANCEL_RESTORE, ""), progress -> {})
            .thenApply(done -> Done.getInstance()));
  }

  /** Whether backups are on, and how old the last complete one is. */
  public CompletionStage<ContinuousBackupStatus> status() {
    return pool.deliver(
        require(new ControllerRequest.DescribeBackups())
            .thenApply(it -> ((ControllerResponse.BackupsDescribed) it).status()));
  }

  private CompletionStage<BackupTaskState> run(BackupTask task, Consumer<BackupProgress> progress) {
    Call call = new Call(task, progress);
    call.poll();
    return call.result;
  }

  /** Polls without a chain of stages, which would grow for hours. */
  private final class Call {
    private final UUID id = UUID.randomUUID();
    private final CompletableFuture<BackupTaskState> result = new CompletableFuture<>();
    private final List<Backup> backups = new ArrayList<>();
    private final BackupTask task;
    private final Consumer<BackupProgress> progress;

    private Call(BackupTask task, Consumer<BackupProgress> progress) {
      this.task = task;
      this.progress = progress;
    }

    private void poll() {
      Backup after = backups.isEmpty() ? null : backups.get(backups.size() - 1);
      require(new ControllerRequest.RunBackupTask(id, task, after))
          .thenAcceptAsync(it -> answered((BackupTaskState) it), pool)
          .exceptionally(
              failure -> {
                result.completeExceptionally(failure);
                return null;
              });
    }

    private void answered(BackupTaskState state) {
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
        LATER.execute(this::poll);
      }
    }
  }

  private CompletionStage<ControllerResponse> require(ControllerRequest request) {
    return metadata
        .ask(request, reason -> new BackupException(ErrorCode.REQUEST_TIMED_OUT, reason))
        .thenApply(
            response -> {
              if (response instanceof ControllerResponse.Failed failed) {
                throw new BackupException(failed.error(), failed.message());
              }
              return response;
            });
  }
}
