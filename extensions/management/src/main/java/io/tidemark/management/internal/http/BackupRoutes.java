package io.tidemark.management.internal.http;

import akka.http.javadsl.model.StatusCodes;
import io.tidemark.common.Backup;
import io.tidemark.common.BackupProgress;
import io.tidemark.internal.protocol.controller.BackupCheck;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.BackupTask;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP endpoints with which the dashboard and the command line take, list, verify and restore
 * backups.
 *
 * <p>These tasks can outlast any HTTP timeout, so the active controller runs them in the
 * background. Each response returns the task's ID and progress, and the caller polls until the task
 * is done. The serving node keeps no state, so the caller can continue polling on any node.
 */
final class BackupRoutes {
  private static final String UUID_REGEX = "\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}";

  /** The format of the parameter {@code after}: the cluster ID, ID and time of a backup. */
  private static final Pattern CURSOR = Pattern.compile(UUID_REGEX + "(_\\d{1,18}){2}");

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
  static boolean isPolled(String method, String endpoint) {
    return method.equals("PUT")
        && List.of("backup", "backups", "verify", "restore", "cancel-restore").contains(endpoint);
  }

  /** Starts or polls a task on the cluster's own backup store. */
  static CompletionStage<TaskResponse> runTask(ApiRequest request, BackupTask.Kind kind) {
    return runTask(request, new BackupTask(kind, ""));
  }

  /**
   * Starts or polls a task on the backup store that the parameter {@code from} names, which
   * defaults to the cluster's own.
   */
  static CompletionStage<TaskResponse> runTaskOnRequestedStore(
      ApiRequest request, BackupTask.Kind kind) {
    return runTask(request, new BackupTask(kind, request.parameter("from")));
  }

  /** Starts or polls the restore of the whole cluster, or of one topic under a new name. */
  static CompletionStage<TaskResponse> restore(ApiRequest request) {
    if (request.hasParameter("topic") != request.hasParameter("as")) {
      throw request.invalidParameter(
          "as", "the new name of the topic, together with the parameter topic");
    }
    return runTask(
        request,
        new BackupTask(
            BackupTask.Kind.RESTORE,
            request.parameter("from"),
            request.hasParameter("cluster") ? uuidParameter(request, "cluster") : null,
            request.hasParameter("time")
                ? request.longParameter("time", Long.MAX_VALUE)
                : Long.MAX_VALUE,
            request.parameter("topic"),
            request.parameter("as")));
  }

  /**
   * Sends the task to the active controller. This starts a new task, unless the parameter {@code
   * task} has the ID of an existing one.
   */
  private static CompletionStage<TaskResponse> runTask(ApiRequest request, BackupTask task) {
    UUID taskId = request.hasParameter("task") ? uuidParameter(request, "task") : UUID.randomUUID();
    ControllerRequest controllerRequest =
        new ControllerRequest.RunBackupTask(taskId, task, parseCursor(request));
    return request
        .sendToController(controllerRequest)
        .thenApply(it -> toTaskResponse(taskId, request.parameter("after"), it));
  }

  /**
   * Converts the controller's response for the HTTP caller, and advances the cursor past the
   * backups that it lists. Throws an {@link HttpException} if the controller reports an error.
   */
  private static TaskResponse toTaskResponse(
      UUID taskId, String cursor, ControllerResponse response) {
    if (response instanceof ControllerResponse.Failed failed) {
      throw new HttpException(
          failed.error().isRetriable() ? StatusCodes.SERVICE_UNAVAILABLE : StatusCodes.CONFLICT,
          failed.message());
    }
    ControllerResponse.BackupTaskState state = (ControllerResponse.BackupTaskState) response;
    String nextCursor = cursor;
    if (!state.backups().isEmpty()) {
      Backup last = state.backups().get(state.backups().size() - 1);
      nextCursor = last.clusterId() + "_" + last.id() + "_" + last.timeMs();
    }
    return new TaskResponse(
        taskId,
        nextCursor,
        state.done(),
        state.progress(),
        state.backups(),
        state.check(),
        state.warning());
  }

  /**
   * Parses the parameter {@code after}, which names the last backup that the caller has received.
   * Returns null if the parameter is missing.
   */
  private static @Nullable Backup parseCursor(ApiRequest request) {
    if (!request.hasParameter("after")) {
      return null;
    }
    if (!CURSOR.matcher(request.parameter("after")).matches()) {
      throw request.invalidParameter("after", "the field after of the previous answer");
    }
    String[] parts = request.parameter("after").split("_");
    return new Backup(
        UUID.fromString(parts[0]), Long.parseLong(parts[1]), Long.parseLong(parts[2]));
  }

  private static UUID uuidParameter(ApiRequest request, String name) {
    if (!request.parameter(name).matches(UUID_REGEX)) {
      throw request.invalidParameter(name, "a UUID");
    }
    return UUID.fromString(request.parameter(name));
  }
}
