package io.tidemark.internal.cli.admin;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.internal.cli.console.ReplicaLogDrawing;
import io.tidemark.internal.text.EscapingPrinter;
import io.tidemark.management.internal.status.ClusterHistoryEvent;
import io.tidemark.management.internal.status.PartitionReport;
import io.tidemark.management.internal.status.QuantityFormatter;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Implements {@code tidemark partition}, which helps to diagnose the replication of one partition.
 * It fetches a report from a node's HTTP management port, and prints the end of each replica's log,
 * the leader epochs, the followers' lag and recent cluster events.
 */
@Command(
    name = "partition",
    description = {
      "Draws the logs of a partition's replicas, with their lag and recent events.",
      "If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
    })
public final class PartitionCommand implements Callable<Integer> {
  @CommandLine.Mixin private DashboardApiClient api;

  @CommandLine.Parameters(index = "0", paramLabel = "TOPIC", description = "The name of the topic.")
  private String topic;

  @CommandLine.Parameters(
      index = "1",
      paramLabel = "PARTITION",
      description = "The number of the partition, from 0.")
  private int partition;

  @CommandLine.Option(names = "--json", description = "Prints one line of JSON instead.")
  private boolean json;

  @Override
  public Integer call() throws IOException {
    JsonNode response =
        api.request(
            "GET",
            "partition?topic=%s&partition=%s"
                .formatted(DashboardApiClient.urlEncode(topic), partition),
            "replicas");
    if (json) {
      EscapingPrinter.out().println(response);
    } else {
      formatReport(DashboardApiClient.convert(response, PartitionReport.class))
          .forEach(EscapingPrinter.out()::println);
    }
    return 0;
  }

  static List<String> formatReport(PartitionReport report) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "Partition %s of topic '%s': %s in leader epoch %s, ISR %s"
            .formatted(
                report.partition(),
                report.topic(),
                report.leader() < 0 ? "no leader" : "node " + report.leader() + " leads",
                report.leaderEpoch(),
                report.replicas().stream()
                    .filter(PartitionReport.Replica::inSync)
                    .map(PartitionReport.Replica::node)
                    .toList()));
    if (report.stale()) {
      lines.add("The node knows no controller, so the leader and the ISR may be old.");
    }
    lines.add("");
    lines.addAll(
        ReplicaLogDrawing.draw(
            report.replicas().stream().map(it -> toDrawnLog(it, report.leader())).toList()));
    lines.addAll(
        List.of("", ReplicaLogDrawing.LEGEND, "", "Leader epochs and their start offsets"));
    report.replicas().forEach(it -> lines.add(formatEpochs(it)));
    List<PartitionReport.Replica> followers =
        report.replicas().stream().filter(it -> it.node() != report.leader()).toList();
    if (!followers.isEmpty()) {
      lines.addAll(List.of("", "Follower lag"));
      followers.forEach(it -> lines.add(formatLag(it)));
    }
    lines.addAll(
        List.of("", report.events().isEmpty() ? "No recent events" : "Events, newest first"));
    for (ClusterHistoryEvent event : report.events()) {
      lines.add(
          "  %s  %s"
              .formatted(
                  Instant.ofEpochMilli(event.timeMs()).truncatedTo(ChronoUnit.SECONDS),
                  event.text()));
    }
    return lines;
  }

  private static ReplicaLogDrawing.Log toDrawnLog(PartitionReport.Replica replica, int leader) {
    if (replica.endOffset() < 0) {
      return ReplicaLogDrawing.Log.offline(replica.node());
    }
    NavigableMap<Long, Integer> epochs = new TreeMap<>();
    replica.epochs().forEach(it -> epochs.put(it.startOffset(), it.epoch()));
    return new ReplicaLogDrawing.Log(
        replica.node(),
        replica.failed()
            ? "log failed"
            : ReplicaLogDrawing.roleOf(replica.node() == leader, replica.inSync()),
        replica.startOffset(),
        replica.highWatermark(),
        replica.endOffset(),
        epochs);
  }

  private static String formatEpochs(PartitionReport.Replica replica) {
    List<String> epochs =
        replica.epochs().stream()
            .map(it -> "e%s from %s".formatted(it.epoch(), it.startOffset()))
            .toList();
    return "  node %s: %s"
        .formatted(replica.node(), epochs.isEmpty() ? "-" : String.join(", ", epochs));
  }

  private static String formatLag(PartitionReport.Replica replica) {
    if (replica.lagMs() < 0) {
      return "  node %s: unknown".formatted(replica.node());
    }
    return "  node %s: %s, %s"
        .formatted(
            replica.node(),
            replica.lag() < 0
                ? "no fetch in this leader epoch"
                : QuantityFormatter.count(replica.lag(), "record"),
            replica.lagMs() < SECONDS.toMillis(2)
                ? replica.lagMs() + " ms"
                : QuantityFormatter.duration(replica.lagMs()));
  }
}
