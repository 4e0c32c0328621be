package io.tidemark.management.internal.http;

import org.jspecify.annotations.Nullable;
import akka.http.javadsl.model.StatusCodes;
import io.tidemark.common.Backup;
import io.tidemark.common.BackupProgress;
import io.tidemark.internal.protocol.controller.BackupCheck;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.BackupTask;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;

/**
 * The HTTP endpoints with which the dashboard and the command line take, list, verify and restore
 * backups.
 *
 * <p>These tasks can outlast any HTTP timeout, so the active controller runs them in the
 * background. Each response returns the task's ID and progress, and the caller polls until the task
 * is done. The serving node keeps no state, so the caller can continue polling on any node.
 */
final class BackupRoutes {
  private static final String ID = "\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}";
  /** The format of the parameter {@code after}: the cluster ID, ID and time of a backup. */
  private static final Pattern AFTER = Pattern.compile(ID + "(_\\d{1,18}){2}");

  /**
   * The progress of a task. Until the task is done, the caller repeats its request with the
   * returned {@code task} and {@code after} as parameters.
   *
   * @param backups the backups that no earlier response has listed
   * @param check the result of a finished verification, or null
   */
  record TaskResponse(
      UUID task,
      String after,
      boolean done,
      BackupProgress progress,
      List<Backup> backups,
      @Nullable BackupCheck check,
      boolean warning) {}

  private BackupRoutes() {}

  /**
   * Returns whether callers repeat this request to poll a backup task. The broker audits such a
   * task once, so the dashboard need not log each poll.
   */
  static boolean isPolled(String method, String name) {
    return method.equals("PUT")
        && List.of("backup", "backups", "verify", "restore", "cancel-restore").contains(name);
  }

  /** Starts or polls a task on the cluster's own backup store. */
  static CompletionStage<TaskResponse> run(ApiRequest request, BackupTask.Kind kind) {
    return run(request, new BackupTask(kind, ""));
  }

  /**
   * Starts or polls a task on the backup store that the parameter {@code from} names, which
   * defaults to the cluster's own.
   */
  static CompletionStage<TaskResponse> runFrom(ApiRequest request, BackupTask.Kind kind) {
    return run(request, new BackupTask(kind, request.text("from")));
  }

  /** Starts or polls the restore of the whole cluster, or of one topic under a new name. */
  static CompletionStage<TaskResponse> restore(ApiRequest request) {
    if (request.has("topic") != request.has("as")) {
      throw request.wrong("as", "the new name of the topic, together with the parameter topic");
    }
    return run(
        request,
        new BackupTask(
            BackupTask.Kind.RESTORE,
            request.text("from"),
            request.has("cluster") ? id(request, "cluster") : null,
            request.has("time") ? request.number("time", Long.MAX_VALUE) : Long.MAX_VALUE,
            request.text("topic"),
            request.text("as")));
  }

  /** Sends the task to the active controller. This starts a new task, unless the parameter {@code task} has the ID of an existing one. */
  private static CompletionStage<TaskResponse> run(ApiRequest request, BackupTask task) {
    UUID id = request.has("task") ? id(request, "task") : UUID.randomUUID();
    ControllerRequest step = new ControllerRequest.RunBackupTask(id, task, after(request));
    request.require(step.access());
    CompletableFuture<ControllerResponse> answer = new CompletableFuture<>();
    request.node().broker().control(request.caller(), step, answer::complete);
    return answer.thenApply(it -> answerOf(id, request.text("after"), it));
  }

  /** Converts the controller's response for the HTTP caller, and advances the cursor past the backups that it lists. Throws an {@link HttpException} if the controller reports an error. */
  private static TaskResponse answerOf(UUID id, String after, ControllerResponse response) {
    if (response instanceof ControllerResponse.Failed failed) {
      throw new HttpException(
          failed.error().isRetriable() ? StatusCodes.SERVICE_UNAVAILABLE : StatusCodes.CONFLICT,
          failed.message());
    }
    ControllerResponse.BackupTaskState state = (ControllerResponse.BackupTaskState) response;
    String next = after;
    if (!state.backups().isEmpty()) {
      Backup last = state.backups().get(state.backups().size() - 1);
      next = last.clusterId() + "_" + last.id() + "_" + last.timeMs();
    }
    return new TaskResponse(
        id, next, state.done(), state.progress(), state.backups(), state.check(), state.warning());
  }

  /** Parses the parameter {@code after}, which names the last backup that the caller has received. Returns null if the parameter is missing. */
  private static @Nullable Backup after(ApiRequest request) {
    if (!request.has("after")) {
      return null;
    }
    if (!AFTER.matcher(request.text("after")).matches()) {
      throw request.wrong("after", "the field after of the previous answer");
    }
    String[] parts = request.text("after").split("_");
    return new Backup(
        UUID.fromString(parts[0]), Long.parseLong(parts[1]), Long.parseLong(parts[2]));
  }

  private static UUID id(ApiRequest request, String name) {
    if (!request.text(name).matches(ID)) {
      throw request.wrong(name, "a UUID");
    }
    return UUID.fromString(request.text(name));
  }
}
