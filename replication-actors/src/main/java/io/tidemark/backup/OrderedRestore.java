package io.tidemark.backup;

import static java.util.stream.Collectors.joining;

import io.tidemark.metadata.Backups;
import io.tidemark.protocol.BackupTask;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.RestoreOrder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Starts the restore that {@code tidemark.restore.from} orders, as an operator's call would. It has
 * no caller, so it reports each obstacle, and retries.
 */
final class OrderedRestore {
  private static final String WORK = "The restore";

  private final BackupPort port;
  private final Restores restores;
  private final BackupSettings settings;
  private long attempts;
  private long attemptAt;
  private boolean choosing;

  /** Null unless it is waiting for this restore to begin. */
  private BackupTask task;

  private String problem;

  OrderedRestore(BackupPort port, Restores restores, BackupSettings settings) {
    this.port = port;
    this.restores = restores;
    this.settings = settings;
  }

  void step() {
    Backups backups = port.image().backups();
    if (!backups.isClosed() || backups.restore().running()) {
      task = null;
      report(backups.restore().running() ? restores.problem() : null);
    } else if (task != null) {
      if (restores.answer(new UUID(0, attempts), task) instanceof ControllerResponse.Failed it) {
        failed(it.message());
      }
    } else if (!choosing
        && port.nowMs() >= attemptAt
        && port.image().brokers().size() >= port.voters()) {
      choose(backups.orders());
    }
  }

  private void choose(Map<Integer, RestoreOrder> orders) {
    attempts++;
    RestoreOrder order = orders.values().iterator().next();
    if (!orders.values().stream().allMatch(order::asksSameAs)) {
      failed(
          "the nodes differ in tidemark.restore; restart those that are wrong: "
              + nodesBySettings(orders));
      return;
    }
    choosing = true;
    port.offload(
        catalogs -> {
          // First, so that it never looks newer if both are the same store.
          Lineage own =
              settings.enabled()
                  ? Lineage.in(catalogs.at(""), order.namesCluster())
                  : new Lineage(List.of());
          return Lineage.in(catalogs.at(order.url()), order.namesCluster()).choose(order, own);
        },
        cluster -> {
          choosing = false;
          task = orders.equals(port.image().backups().orders()) ? order.taskFor(cluster) : null;
        },
        failure -> failed(Answers.shortened(failure.getMessage())));
  }

  /** Short, because the status cuts a reason off. */
  private static String nodesBySettings(Map<Integer, RestoreOrder> orders) {
    Map<String, List<Integer>> nodes = new TreeMap<>();
    orders.forEach(
        (id, it) -> {
          String text =
              it.url()
                  + (it.namesCluster() ? " of cluster " + it.clusterId() : "")
                  + (it.timeMs() == Long.MAX_VALUE
                      ? ""
                      : " at " + Instant.ofEpochMilli(it.timeMs()));
          nodes.computeIfAbsent(text, key -> new ArrayList<>()).add(id);
        });
    return nodes.entrySet().stream()
        .map(it -> "nodes " + it.getValue() + " restore " + it.getKey())
        .collect(joining("; "));
  }

  private void failed(String reason) {
    choosing = false;
    task = null;
    attemptAt = port.nowMs() + Math.min(attempts, 10) * settings.timeoutMs();
    report(reason);
  }

  /**
   * Only the first of several changing reasons is logged while replicas read, because each poll may
   * name another one.
   */
  private void report(String reason) {
    if (Objects.equals(reason, problem)) {
      return;
    }
    if (reason != null && (problem == null || restores.isIdle())) {
      port.report(true, "The restore cannot continue, and the controller retries: " + reason);
    }
    problem = reason;
    port.setFailure(WORK, reason);
  }
}
