package io.tidemark.internal.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.common.Backup;
import io.tidemark.internal.text.EscapingPrinter;
import java.io.IOException;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code tidemark restore}, which restores a backup into an empty cluster, or one topic
 * under a new name. The nodes do the work; the command starts it through a node's HTTP management
 * port and shows the progress.
 *
 * <p>Further options cancel a restore, resume the timers and other side effects that are paused
 * after a restore, or let partitions whose in-sync replicas are all lost continue with whatever
 * records are left, instead of restoring them.
 */
@Command(
    name = "restore",
    description = {
      "Fills an empty cluster of any size from a backup, or restores one topic under a new name."
          + " It never overwrites data. The node needs --http-allow-changes.",
      "The nodes continue if this command is interrupted. Repeat it to wait for them again.",
      "If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
    })
public final class RestoreCommand implements Callable<Integer> {
  @CommandLine.Spec private CommandLine.Model.CommandSpec spec;
  @CommandLine.Mixin private DashboardApiClient api;

  @Option(
      names = "--from",
      paramLabel = "URL",
      description = "A directory that all nodes can read, or s3://BUCKET/PREFIX.")
  private String storeUrl = "";

  @Option(
      names = "--time",
      paramLabel = "TIME",
      description =
          "Takes the last backup at or before this time, such as 2030-01-31T09:30:00Z"
              + " (default: the latest).")
  private String time = "";

  @Option(
      names = "--cluster",
      paramLabel = "ID",
      description = "Chooses a cluster, if 'backup list' shows several.")
  private @Nullable UUID clusterId;

  @Option(
      names = "--topic",
      paramLabel = "NAME",
      description = "Restores only this topic, by default from the cluster's own store.")
  private String topic = "";

  @Option(names = "--as", paramLabel = "NAME", description = "The new name of that topic.")
  private String newTopicName = "";

  @Option(
      names = "--finish",
      description =
          "Confirms a restore or a fork, and resumes consumers, timers, jobs, leader elections, retention and compaction.")
  private boolean finish;

  @Option(
      names = "--cancel",
      description =
          "Stops the running restore. A half restored cluster then needs empty directories.")
  private boolean cancel;

  @Option(
      names = "--accept-loss",
      description =
          "Instead of a restore: lost partitions continue with what is left, which may be nothing.")
  private boolean acceptLoss;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Map<String, String> parameters =
        Map.of(
            "from",
            BackupTaskClient.toAbsoluteLocation(storeUrl),
            "time",
            time.isEmpty() ? "" : Long.toString(parseTimeMs()),
            "cluster",
            clusterId == null ? "" : clusterId.toString(),
            "topic",
            topic,
            "as",
            newTopicName);
    if (acceptLoss) {
      require(
          !finish && !cancel && parameters.values().stream().allMatch(String::isEmpty),
          "--accept-loss takes only --at");
      acceptLoss();
      return 0;
    }
    if (cancel) {
      require(
          !finish && parameters.values().stream().allMatch(String::isEmpty),
          "--cancel takes only --at");
      new BackupTaskClient(api).runTask("PUT", "cancel-restore", Map.of());
      EscapingPrinter.out().println("No restore runs any more");
      return 0;
    }
    if (finish) {
      require(
          parameters.values().stream().allMatch(String::isEmpty),
          "--finish comes after a restore, and takes only --at");
      new BackupTaskClient(api).sendWithRetries("DELETE", "restore");
      EscapingPrinter.out()
          .println("The restore is finished. Side effects, retention and compaction run again");
      return 0;
    }
    require(topic.isEmpty() == newTopicName.isEmpty(), "--topic and --as need each other");
    require(!storeUrl.isEmpty() || !topic.isEmpty(), "--from is missing");
    Backup backup =
        new BackupTaskClient(api).runTask("PUT", "restore", parameters).backups().get(0);
    EscapingPrinter.out()
        .printf(
            "Restored %s as it was at %s%n"
                + "%s%n%s, and then run:%n"
                + "  tidemark restore --at %s --finish%n",
            topic.isEmpty()
                ? "the cluster"
                : "topic '%s' under the name '%s',".formatted(topic, newTopicName),
            backup.time(),
            topic.isEmpty()
                ? "Consumers, timers, jobs, leader elections, retention and compaction are paused."
                : "Retention and compaction of this topic are paused.",
            topic.isEmpty()
                ? "Check the data, make sure that the original cluster is shut down"
                : "Check the data",
            api.address());
    return 0;
  }

  /**
   * Forces unclean elections in all partitions whose committed records no replica is known to have,
   * and prints their names.
   */
  private void acceptLoss() throws IOException, InterruptedException {
    Set<String> accepted = new TreeSet<>();
    JsonNode response;
    do {
      response = new BackupTaskClient(api).sendWithRetries("PUT", "loss");
      response.get("partitions").forEach(it -> accepted.add(it.asText()));
    } while (!response.get("done").asBoolean());
    EscapingPrinter.out()
        .println("Partitions that continue without their lost records: " + accepted.size());
    accepted.forEach(it -> EscapingPrinter.out().println("  " + it));
  }

  /**
   * Parses the restore time. It requires a zone offset, because guessing the zone could silently
   * select the wrong backup.
   */
  private long parseTimeMs() {
    try {
      return Math.max(0, OffsetDateTime.parse(time).toInstant().toEpochMilli());
    } catch (DateTimeParseException | ArithmeticException e) {
      throw new CommandLine.ParameterException(
          spec.commandLine(),
          "--time %s; allowed: a time with its zone, such as 2030-01-31T09:30:00Z or 2030-01-31T10:30+01:00"
              .formatted(time));
    }
  }

  /** Fails the command with a usage error unless the condition holds. */
  private void require(boolean condition, String message) {
    if (!condition) {
      throw new CommandLine.ParameterException(spec.commandLine(), message);
    }
  }
}
