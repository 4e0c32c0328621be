package io.tidemark.internal.backup;

import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.common.Backup;
import io.tidemark.common.BackupProgress;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupResponses;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.backup.continuous.ContinuousBackup;
import io.tidemark.internal.backup.restore.RestoreOrchestrator;
import io.tidemark.internal.backup.restore.StartupRestore;
import io.tidemark.internal.controller.topic.TopicDeletion;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.BackupTaskState;
import io.tidemark.internal.protocol.metadata.BackupTask;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates all backup work on the active controller. It drives the periodic backups, and handles
 * operators' requests to take, list, verify or restore backups. These tasks can take a long time,
 * so a client polls by repeating its request with the same ID, and gets the progress so far.
 *
 * <p>Each new controller creates a new instance. All I/O goes through the {@link BackupPort}
 * interface, so the class also runs in the deterministic simulator. It is not thread-safe. The
 * caller must invoke {@link #step}, which starts the work that is due, after each request, response
 * and callback, and also every 100 ms unless {@link #isIdle} returns true.
 */
public final class BackupCore {

  private static final int MAX_REQUESTS = 32;

  /**
   * The limit for concurrent listings, and separately for verifications. Each can block one of the
   * threads that taking backups also needs.
   */
  private static final int MAX_READS = 4;

  private static final int BACKUPS_PER_PAGE = 1_000;

  /** A request is forgotten when its client has not polled for this long. */
  private static final long REQUEST_EXPIRY_MS = MINUTES.toMillis(1);

  /**
   * A client that has not polled for this long has probably stopped waiting, so its request is
   * evicted first.
   */
  private static final long INACTIVE_CLIENT_MS = 2_000;

  /** Holds the response that a client currently gets when it polls a task. */
  private static final class TaskProgress {
    private ControllerResponse response =
        BackupResponses.running(new BackupProgress("listing the backups", 0, 0));
  }

  private record TaskRequest(
      BackupTask.Kind kind, Supplier<ControllerResponse> response, long lastPollMs) {}

  private final BackupPort port;
  private final ReplicaRequestRounds rounds;
  private final ContinuousBackup continuousBackup;
  private final RestoreOrchestrator restores;
  private final BackupBeforeTopicDeletion deletions;
  private final StartupRestore startupRestore;
  private final Map<UUID, TaskRequest> requests = new LinkedHashMap<>();

  /** The running and queued verifications. Requests for an equal task share one verification. */
  private final Map<BackupTask, TaskProgress> verifications = new LinkedHashMap<>();

  /**
   * The URLs of the stores that are being listed, each with the listing queued behind it, if any. A
   * new client cannot share the running listing, which may miss a backup that the client has just
   * taken.
   */
  private final Map<String, Optional<TaskProgress>> listings = new LinkedHashMap<>();

  /** The verifications that start as soon as no expired backups are being deleted. */
  private final Deque<Runnable> queuedVerifications = new ArrayDeque<>();

  public BackupCore(BackupSettings settings, BackupPort port) {
    this.port = port;
    this.rounds = new ReplicaRequestRounds(port);

    this.restores = new RestoreOrchestrator(port, rounds, settings);
    this.startupRestore = new StartupRestore(port, restores, settings);
    this.continuousBackup =
        new ContinuousBackup(
            port, rounds, settings, () -> verifications.isEmpty() && restores.isIdle());
    this.deletions =
        new BackupBeforeTopicDeletion(
            port,
            rounds,
            settings,
            continuousBackup::lastBackup,
            continuousBackup::takeBackupChecking);
  }

  /**
   * Handles a client's request to run a backup task, or to delete a topic that must be backed up
   * first ({@link TopicDeletion}).
   */
  public ControllerResponse handleRequest(ControllerRequest request) {
    return request instanceof ControllerRequest.RunBackupTask task
        ? handleTaskRequest(task)
        : deletions.handleDeletion(TopicDeletion.of(request, port.image()));
  }

  /**
   * Starts the requested task unless the client is polling for it already, and returns the task's
   * progress or result.
   */
  private ControllerResponse handleTaskRequest(ControllerRequest.RunBackupTask request) {
    BackupTask task = request.task();
    if (task.kind() == BackupTask.Kind.RESTORE) {
      return restores.handleRequest(request.id(), task);
    }
    TaskRequest previous = requests.remove(request.id());
    if (previous == null && exceedsReadLimit(task)) {
      return new ControllerResponse.Failed(
          ErrorCode.REQUEST_TIMED_OUT,
          "%s other stores are being read; try again later".formatted(MAX_READS));
    }
    Supplier<ControllerResponse> response =
        previous != null ? previous.response() : startTask(task);
    if (requests.size() >= MAX_REQUESTS) {
      evictOneRequest();
    }
    requests.put(request.id(), new TaskRequest(task.kind(), response, port.nowMs()));
    return pageOf(response.get(), request.after());
  }

  /**
   * Makes room by dropping one request, whose task starts again if its client returns. Clients that
   * have stopped polling go first. Listings go next, because they need the fewest permissions and
   * must not displace privileged tasks.
   */
  private void evictOneRequest() {
    Comparator<TaskRequest> order =
        Comparator.comparing(
                (TaskRequest it) -> port.nowMs() - it.lastPollMs() < INACTIVE_CLIENT_MS)
            .thenComparing(it -> it.kind() != BackupTask.Kind.LIST);
    requests.remove(
        Collections.min(requests.entrySet(), Map.Entry.comparingByValue(order)).getKey());
  }

  /** Starts a task or joins an equal one, and returns a supplier of its current response. */
  private Supplier<ControllerResponse> startTask(BackupTask task) {
    if (task.kind() == BackupTask.Kind.TAKE) {
      return continuousBackup.takeBackup();
    }
    if (task.kind() == BackupTask.Kind.CANCEL_RESTORE) {
      return restores.cancel();
    }
    TaskProgress progress =
        task.kind() == BackupTask.Kind.LIST ? joinListing(task.url()) : joinVerification(task);
    return () -> progress.response;
  }

  /**
   * Returns whether the task needs a new listing or verification, although the maximum number is
   * already running.
   */
  private boolean exceedsReadLimit(BackupTask task) {
    return switch (task.kind()) {
      case TAKE, RESTORE, CANCEL_RESTORE -> false;
      case LIST -> !listings.containsKey(task.url()) && listings.size() >= MAX_READS;
      case VERIFY -> !verifications.containsKey(task) && verifications.size() >= MAX_READS;
    };
  }

  /**
   * Starts listing a store's backups or, if a listing is already running, joins the one that is
   * queued behind it.
   */
  private TaskProgress joinListing(String url) {
    if (listings.containsKey(url)) {
      TaskProgress next = listings.get(url).orElseGet(TaskProgress::new);
      listings.put(url, Optional.of(next));
      return next;
    }
    return startListing(url, new TaskProgress());
  }

  /**
   * Returns the progress of an equal verification, and queues a new verification if there is none.
   */
  private TaskProgress joinVerification(BackupTask task) {
    TaskProgress existing = verifications.get(task);
    if (existing != null) {
      return existing;
    }
    TaskProgress progress = new TaskProgress();
    verifications.put(task, progress);
    queuedVerifications.add(() -> verify(task, new BackupVerification(), progress));
    return progress;
  }

  /**
   * Lists a store's backups in the background, and then starts the queued listing, if any. Returns
   * {@code progress}, which receives the result.
   */
  private TaskProgress startListing(String url, TaskProgress progress) {
    listings.put(url, Optional.empty());
    Consumer<ControllerResponse> complete =
        response -> {
          progress.response = response;
          listings.remove(url).ifPresent(next -> startListing(url, next));
        };
    port.offload(
        catalogs -> catalogs.catalogAt(url).list(),
        all -> complete.accept(BackupResponses.done(all, all.size())),
        failure -> complete.accept(BackupResponses.failed(failure)));
    return progress;
  }

  /** Runs a verification in the background, and updates its progress after each step. */
  private void verify(BackupTask task, BackupVerification verification, TaskProgress progress) {
    port.offload(
        catalogs -> verification.step(catalogs.catalogAt(task.url()), catalogs.parallelRequests()),
        isFinished -> {
          if (isFinished) {
            completeVerification(task, verification, progress);
          } else {
            progress.response = BackupResponses.running(verification.progress());
            verify(task, verification, progress);
          }
        },
        failure -> {
          verifications.remove(task);
          progress.response = BackupResponses.failed(failure);
        });
  }

  /**
   * Starts the repair of the missing or corrupt objects that a verification has found, and then
   * publishes its result.
   */
  private void completeVerification(
      BackupTask task, BackupVerification verification, TaskProgress progress) {
    continuousBackup.handleLosses(
        verification.losses(),
        () -> {
          verifications.remove(task);
          progress.response =
              new BackupTaskState(
                  ErrorCode.NONE,
                  /* done= */ true,
                  verification.progress(),
                  List.of(),
                  verification.result(),
                  /* warning= */ false);
        });
  }

  /**
   * Limits the backups in a finished task's response to one page. Other responses are returned
   * unchanged.
   *
   * @param after the last backup of the previous page, or null for the first page
   */
  private static ControllerResponse pageOf(ControllerResponse response, @Nullable Backup after) {
    if (!(response instanceof BackupTaskState state) || !state.done()) {
      return response;
    }
    List<Backup> all = state.backups();
    int from = after == null ? 0 : all.indexOf(after) + 1;
    int until = Math.min(all.size(), from + BACKUPS_PER_PAGE);
    return new BackupTaskState(
        state.error(),
        until == all.size(),
        state.progress(),
        List.copyOf(all.subList(from, until)),
        state.check(),
        /* warning= */ false);
  }

  /** Returns the IDs of the clients' requests that are being worked on. */
  Set<UUID> openRequestIds() {
    Set<UUID> all = new HashSet<>(requests.keySet());
    all.addAll(restores.openRequestIds());
    return all;
  }

  /** Handles a replica's response to a request that was sent with {@link BackupPort#send}. */
  public void handleResponse(long requestId, ReplicaResponse response) {
    rounds.handleResponse(requestId, response);
  }

  /** Handles timeouts, and starts the verifications, restore steps and backups that are due. */
  public void step() {
    rounds.completeOrRetryRounds();
    requests.values().removeIf(it -> port.nowMs() - it.lastPollMs() > REQUEST_EXPIRY_MS);
    // Wait while old backups are being deleted, so that a verification or restore does not select
    // one of them.
    if (!continuousBackup.isExpiring()) {
      while (!queuedVerifications.isEmpty()) {
        queuedVerifications.remove().run();
      }
      startupRestore.step();
      restores.step();
    }
    continuousBackup.step();
  }

  /** Returns whether {@link #step} has nothing to do until the next request or callback. */
  public boolean isIdle() {
    return requests.isEmpty()
        && rounds.isIdle()
        && continuousBackup.isIdle()
        && restores.isIdle()
        && !port.image().backups().isClosedForRestore();
  }
}
