package io.tidemark.internal.cli.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.common.Backup;
import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.protocol.controller.BackupCheck;
import io.tidemark.internal.text.EscapingPrinter;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Starts a long-running backup, verification or restore through a node's HTTP management port, and
 * polls it with a progress bar until it is done.
 *
 * <p>Every request carries the same task ID, so a retry cannot start a second task. The client
 * keeps retrying for up to two minutes while the controller fails over or the node restarts.
 */
public final class BackupTaskClient {
  private static final long POLL_INTERVAL_MS = 250;

  /**
   * How long a request is retried. It is enough for the election of a controller, and for a restart
   * of the node.
   */
  private static final long RETRY_TIMEOUT_SECONDS = 120;

  private final ProgressBar progress = ProgressBar.onStandardError();
  private final DashboardApiClient api;
  private boolean hasResponded;

  /**
   * The result of a finished task.
   *
   * @param check the result of a verification, or null for other tasks
   */
  record Result(List<Backup> backups, @Nullable BackupCheck check) {
    /** Returns the result of a task that was a verification. */
    BackupCheck requireCheck() {
      if (check == null) {
        throw new IllegalStateException("the response has no result of a verification");
      }
      return check;
    }
  }

  BackupTaskClient(DashboardApiClient api) {
    this.api = api;
  }

  /**
   * Makes a directory path absolute, because the nodes have different working directories. URLs are
   * returned unchanged.
   */
  public static String toAbsoluteLocation(String url) {
    boolean isPath = !url.isEmpty() && !url.matches("[A-Za-z][A-Za-z0-9+.-]+:.*");
    return isPath ? Path.of(url).toAbsolutePath().normalize().toString() : url;
  }

  /**
   * Starts a task at an endpoint of the dashboard's API, and shows its progress until it is done.
   */
  Result runTask(String method, String endpoint, Map<String, String> parameters)
      throws IOException, InterruptedException {
    Map<String, String> requestParameters = new TreeMap<>(parameters);
    // The client chooses the task ID, so that a retry after a lost response cannot start a second
    // task.
    requestParameters.put("task", UUID.randomUUID().toString());
    List<Backup> backups = new ArrayList<>();
    try {
      while (true) {
        JsonNode response =
            sendWithRetries(method, endpoint + "?" + encodeQuery(requestParameters));
        backups.addAll(
            List.of(DashboardApiClient.convert(response.get("backups"), Backup[].class)));
        if (response.get("done").asBoolean()) {
          String step = response.get("progress").get("step").asText();
          if (response.path("warning").asBoolean()) {
            progress.endLine();
            EscapingPrinter.err().println(step);
          }
          return new Result(
              backups, DashboardApiClient.convert(response.get("check"), BackupCheck.class));
        }
        showProgress(response.get("progress"));
        requestParameters.put("after", response.get("after").asText());
        TimeUnit.MILLISECONDS.sleep(response.get("backups").isEmpty() ? POLL_INTERVAL_MS : 0);
      }
    } finally {
      progress.endLine();
    }
  }

  private void showProgress(JsonNode taskProgress) {
    long total = Math.max(1, taskProgress.get("total").asLong());
    progress.show(
        taskProgress.get("step").asText(),
        Math.min(total, taskProgress.get("done").asLong()),
        total);
  }

  /** Encodes the parameters as a URL's query, and omits those with empty values. */
  private static String encodeQuery(Map<String, String> parameters) {
    return parameters.entrySet().stream()
        .filter(it -> !it.getValue().isEmpty())
        .map(it -> it.getKey() + "=" + URLEncoder.encode(it.getValue(), UTF_8))
        .collect(Collectors.joining("&"));
  }

  /**
   * Sends a request, and retries while the cluster is unavailable. Connection failures are retried
   * only if the node has responded before, so that a wrong address fails immediately.
   */
  JsonNode sendWithRetries(String method, String pathAndQuery)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      IOException failure;
      try {
        JsonNode response = DashboardApiClient.fetch(method, api.uri(pathAndQuery), "done");
        hasResponded = true;
        return response;
      } catch (DashboardApiClient.UnavailableException e) {
        failure = e;
      } catch (SocketException | SocketTimeoutException | UnknownHostException e) {
        if (!hasResponded) {
          throw api.noResponseError(e);
        }
        failure = e;
      }
      long waitedSeconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
      if (waitedSeconds >= RETRY_TIMEOUT_SECONDS) {
        throw new IOException(
            "%s has not served the request for %s s: %s. Repeat the command to continue, with any node"
                .formatted(api.address(), waitedSeconds, failure.getMessage()),
            failure);
      }
      progress.show(
          "seconds without an answer from the cluster", waitedSeconds, RETRY_TIMEOUT_SECONDS);
      TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
    }
  }
}
