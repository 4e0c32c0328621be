package io.tidemark.internal.cli.admin;

import io.tidemark.common.Backup;
import io.tidemark.internal.protocol.controller.BackupCheck;
import io.tidemark.internal.text.EscapingPrinter;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code tidemark backup}, which takes a backup immediately, or lists or verifies the
 * backups in a shared directory or S3 bucket. The cluster does the work; the command starts it
 * through a node's HTTP management port and waits for the result.
 */
@Command(
    name = "backup",
    description = {
      "Takes a backup now, and waits until all of it is in the store. The nodes need --backup.",
      "Every action except listing the cluster's own store needs a node with --http-allow-changes.",
      "If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
    })
public final class BackupCommand implements Callable<Integer> {
  @CommandLine.Spec private CommandLine.Model.CommandSpec spec;
  @CommandLine.Mixin private DashboardApiClient api;

  @CommandLine.Parameters(
      arity = "0..1",
      paramLabel = "list|verify",
      description = {
        "list: prints the points in time that can be restored.",
        "verify: reads and checks all backups. Exit code 1 if an object is damaged, missing or unreadable."
      })
  private String action = "";

  @Option(
      names = "--from",
      paramLabel = "URL",
      description = "The store to list or verify (default: the cluster's own).")
  private String storeUrl = "";

  @Override
  public Integer call() throws IOException, InterruptedException {
    BackupTaskClient tasks = new BackupTaskClient(api);
    Map<String, String> store = Map.of("from", BackupTaskClient.toAbsoluteLocation(storeUrl));
    return switch (action) {
      case "" -> takeBackup(tasks);
      case "list" ->
          print(tasks.runTask(storeUrl.isEmpty() ? "GET" : "PUT", "backups", store).backups());
      case "verify" -> print(tasks.runTask("PUT", "verify", store).requireCheck());
      default -> throw usageError(action + "; allowed: list, verify, or nothing to take a backup");
    };
  }

  /** Takes a backup, waits until it is complete, and returns the exit code. */
  private int takeBackup(BackupTaskClient tasks) throws IOException, InterruptedException {
    if (!storeUrl.isEmpty()) {
      throw usageError("--from needs list or verify; a backup goes to the store of node --backup");
    }
    Backup backup = tasks.runTask("PUT", "backup", Map.of()).backups().get(0);
    EscapingPrinter.out().println("The backup of " + backup.time() + " is complete");
    return 0;
  }

  /** Prints the time and cluster ID of each backup, and returns the exit code. */
  private static int print(List<Backup> backups) {
    if (backups.isEmpty()) {
      EscapingPrinter.err().println("The store has no complete backup");
    }
    backups.forEach(
        it -> EscapingPrinter.out().printf("%-24s  cluster %s%n", it.time(), it.clusterId()));
    return 0;
  }

  /**
   * Prints the result of a verification, and returns exit code 0 if the store has backups and all
   * are intact.
   */
  private static int print(BackupCheck check) {
    check.problems().forEach(it -> EscapingPrinter.out().println(it));
    // An empty store counts as a failure, so that verifying a mistyped directory does not succeed.
    boolean isRestorable = check.problems().isEmpty() && check.backups() > 0;
    String verdict =
        check.problems().isEmpty() ? "the store has no backup" : "SOME ARE DAMAGED OR UNREADABLE";
    EscapingPrinter.out()
        .printf(
            "Checked %,d backups, with %,d objects and %,.1f MB: %s%n",
            check.backups(),
            check.objects(),
            check.bytes() / 1e6,
            isRestorable ? "all can be restored" : verdict);
    return isRestorable ? 0 : 1;
  }

  private CommandLine.ParameterException usageError(String message) {
    return new CommandLine.ParameterException(spec.commandLine(), message);
  }
}
