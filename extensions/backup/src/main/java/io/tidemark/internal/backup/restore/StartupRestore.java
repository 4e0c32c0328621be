package io.tidemark.internal.backup.restore;

import static java.util.stream.Collectors.joining;

import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupResponses;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.ownership.ClusterLineage;
import io.tidemark.internal.metadata.BackupsImage;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.BackupTask;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Starts the restore of a new cluster whose nodes have the setting {@code tidemark.restore.from}.
 * On the active controller, it checks that the nodes' restore settings agree, chooses which
 * cluster's backups to use, and submits the task to {@link RestoreOrchestrator}, which carries out
 * the restore.
 *
 * <p>No client is waiting for the result, so problems are logged and shown in the cluster's status.
 * This class keeps retrying rather than let the cluster start without its data.
 */
public final class StartupRestore {
  private static final String FAILURE_LABEL = "The restore";

  private final BackupPort port;
  private final RestoreOrchestrator restores;
  private final BackupSettings settings;
  private long attempts;
  private long nextAttemptMs;
  private boolean choosing;

  /** The restore task that has been chosen but has not started yet, or null. */
  private @Nullable BackupTask task;

  private @Nullable String problem;

  public StartupRestore(BackupPort port, RestoreOrchestrator restores, BackupSettings settings) {
    this.port = port;
    this.restores = restores;
    this.settings = settings;
  }

  /**
   * Chooses and submits the restore task if the cluster is waiting for a restore, and reports the
   * problems of a running restore.
   */
  public void step() {
    BackupsImage backups = port.image().backups();
    if (!backups.isClosedForRestore() || backups.restore().running()) {
      task = null;
      reportProblem(backups.restore().running() ? restores.problem() : null);
    } else if (task != null) {
      if (restores.handleRequest(new UUID(0, attempts), task)
          instanceof ControllerResponse.Failed it) {
        reportAndRetryLater(it.message());
      }
    } else if (!choosing
        && port.nowMs() >= nextAttemptMs
        && port.image().brokers().size() >= port.voterCount()) {
      chooseTask(backups.restoreOrders());
    }
  }

  /**
   * Checks that the nodes' restore settings agree, and then determines in the background whose
   * backups to restore.
   *
   * @param orders the restore settings by broker ID
   */
  private void chooseTask(Map<Integer, RestoreOrder> orders) {
    attempts++;
    RestoreOrder order = orders.values().iterator().next();
    if (!orders.values().stream().allMatch(order::selectsSameBackupAs)) {
      reportAndRetryLater(
          "the nodes differ in tidemark.restore; restart those that are wrong: "
              + describeNodesBySettings(orders));
      return;
    }
    choosing = true;
    port.offload(
        catalogs -> {
          // Read the cluster's own store first. If both URLs name the same store, a backup taken
          // between the two reads would otherwise look like newer data elsewhere.
          ClusterLineage ownStore =
              settings.enabled()
                  ? ClusterLineage.readFrom(catalogs.catalogAt(""), order.hasClusterId())
                  : new ClusterLineage(List.of());
          return ClusterLineage.readFrom(catalogs.catalogAt(order.url()), order.hasClusterId())
              .chooseCluster(order, ownStore);
        },
        cluster -> {
          choosing = false;
          task =
              orders.equals(port.image().backups().restoreOrders()) ? order.taskFor(cluster) : null;
        },
        failure -> reportAndRetryLater(BackupResponses.truncate(failure.getMessage())));
  }

  /**
   * Groups the nodes by their settings to keep the text short, because the status truncates long
   * reasons.
   */
  private static String describeNodesBySettings(Map<Integer, RestoreOrder> orders) {
    Map<String, List<Integer>> nodes = new TreeMap<>();
    orders.forEach(
        (id, order) -> {
          String text =
              order.url()
                  + (order.hasClusterId() ? " of cluster " + order.clusterId() : "")
                  + (order.timeMs() == Long.MAX_VALUE
                      ? ""
                      : " at " + Instant.ofEpochMilli(order.timeMs()));
          nodes.computeIfAbsent(text, key -> new ArrayList<>()).add(id);
        });
    return nodes.entrySet().stream()
        .map(it -> "nodes " + it.getValue() + " restore " + it.getKey())
        .collect(joining("; "));
  }

  private void reportAndRetryLater(String reason) {
    choosing = false;
    task = null;
    nextAttemptMs = port.nowMs() + Math.min(attempts, 10) * settings.timeoutMs();
    reportProblem(reason);
  }

  /**
   * Shows the problem in the cluster's status, or clears it if null. During a restore, only the
   * first of consecutive problems is logged, because each poll may report a different one.
   */
  private void reportProblem(@Nullable String reason) {
    if (Objects.equals(reason, problem)) {
      return;
    }
    if (reason != null && (problem == null || restores.isIdle())) {
      port.logWarning("The restore cannot continue, and the controller retries: " + reason);
    }
    problem = reason;
    port.setFailure(FAILURE_LABEL, reason);
  }
}
