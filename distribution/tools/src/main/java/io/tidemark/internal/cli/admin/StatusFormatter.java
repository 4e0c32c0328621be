package io.tidemark.internal.cli.admin;

import io.tidemark.internal.text.UntrustedText;
import io.tidemark.management.internal.status.MachineSummary;
import io.tidemark.management.internal.status.NodeReport;
import io.tidemark.management.internal.status.QuantityFormatter;
import io.tidemark.management.internal.status.Severity;
import io.tidemark.management.internal.status.diagnosis.ClusterStatusReport;
import io.tidemark.management.internal.status.diagnosis.Problem;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Formats the cluster's health report as the text that {@code tidemark status} prints: a summary,
 * the problems with advice, a table of nodes, the state machine types, the last backup and recent
 * events.
 */
final class StatusFormatter {
  private static final int MAX_EVENTS = 8;
  private static final DateTimeFormatter TIME_FORMAT =
      DateTimeFormatter.ofPattern("MMM d HH:mm:ss", Locale.ROOT).withZone(ZoneId.systemDefault());

  private StatusFormatter() {}

  static String format(ClusterStatusReport status) {
    List<String> lines = new ArrayList<>(List.of(status.summary(), ""));
    if (status.stale()) {
      lines.add(
          "Without a controller, the leaders, in-sync replicas and backups below may be old.");
      lines.add("");
    }
    for (Problem problem : status.problems()) {
      lines.add("%-9s %s".formatted(problem.severity(), problem.text()));
      lines.add("%-9s What to do: %s".formatted("", problem.advice()));
      lines.add("");
    }
    // Fit the first column to the IDs, which are long for nodes without storage.
    int width =
        status.nodes().stream()
            .mapToInt(it -> String.valueOf(it.id()).length())
            .reduce(5, Math::max);
    String rowFormat = "%-" + width + "s %-12s %-11s %7s %16s %11s  %-14s  %s";
    lines.add(
        rowFormat.formatted(
            "node", "state", "quorum", "leads", "in sync", "free disk", "version", "address"));
    for (ClusterStatusReport.Node node : status.nodes()) {
      String vote = node.voter() ? "voter" : "-";
      lines.add(
          rowFormat.formatted(
              node.id(),
              node.state().name().toLowerCase(Locale.ROOT),
              node.controller() ? "controller" : vote,
              QuantityFormatter.figure(node.leaders()),
              QuantityFormatter.figure(node.inSync()) + " of " + node.replicas(),
              formatFreeSpace(node.disk()),
              node.version(),
              node.address() + formatMode(node)));
    }
    lines.add("");
    lines.add(formatFeatureLevel(status));
    lines.add("");
    for (MachineSummary summary : status.machines()) {
      lines.add(
          String.format(
              Locale.ROOT,
              "Machine type '%s': %s%,d state machines, %,d timers, %,d parked;"
                  + " %d of %d partitions led, %d of %d replicas loaded",
              summary.type(),
              summary.partial() ? "at least " : "",
              summary.machines(),
              summary.timers(),
              summary.parked(),
              summary.led(),
              summary.partitions(),
              summary.loaded(),
              summary.replicas()));
    }
    if (!status.machines().isEmpty()) {
      lines.add("");
    }
    lines.add(formatLastBackup(status.backup()));
    lines.add("");
    lines.add("Last events, as node %s saw them:".formatted(status.reportedBy()));
    status.events().stream()
        .limit(MAX_EVENTS)
        .forEach(
            event ->
                lines.add(
                    "%s %s %s"
                        .formatted(
                            TIME_FORMAT.format(Instant.ofEpochMilli(event.timeMs())),
                            event.severity() == Severity.INFO ? " " : "!",
                            event.text())));
    // Escape the lines, because clients could put terminal control sequences into group names.
    return lines.stream()
        .map(UntrustedText::escape)
        .collect(Collectors.joining(System.lineSeparator()));
  }

  private static String formatLastBackup(ClusterStatusReport.@Nullable LastBackup backup) {
    if (backup == null) {
      return "Backups are off; tidemark.backup.url or 'node --backup URL' enables them";
    }
    String age = QuantityFormatter.duration(backup.ageMs());
    if (backup.lastCompleteMs() == 0) {
      return "No backup has completed yet; backups have been on for " + age;
    }
    return "Last complete backup: %s, %s ago"
        .formatted(TIME_FORMAT.format(Instant.ofEpochMilli(backup.lastCompleteMs())), age);
  }

  /** Formats the cluster's feature level, and says whether it can be raised. */
  private static String formatFeatureLevel(ClusterStatusReport status) {
    String level = "Feature level " + status.featureLevel();
    if (status.commonLevel() > status.featureLevel()) {
      return "%s. All nodes support level %s: run 'tidemark raise-feature-level' when you need no rollback"
          .formatted(level, status.commonLevel());
    }
    return status.nodes().stream().anyMatch(it -> it.maxLevel() > status.featureLevel())
        ? level + ". Only some nodes support a higher one"
        : level;
  }

  private static String formatMode(ClusterStatusReport.Node node) {
    return switch (node.mode()) {
      case ACTIVE -> "";
      case DRAINING -> node.drained() ? " (drained)" : " (draining)";
      case NO_STORAGE -> " (no storage)";
    };
  }

  private static String formatFreeSpace(NodeReport.@Nullable Disk disk) {
    return disk == null || disk.sizeBytes() == 0
        ? "-"
        : String.format(Locale.ROOT, "%.1f GiB", disk.freeBytes() / (double) (1 << 30));
  }
}
