package io.tidemark.internal.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.text.UntrustedText;
import io.tidemark.management.internal.status.diagnosis.ClusterStatusReport;
import java.io.IOException;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code tidemark status}, which fetches the cluster's health report from a node's HTTP
 * management port, and prints each problem with advice. For scripts, the exit code is 0 if the
 * cluster is healthy, 1 if it is not, and 3 if the node returns no report.
 */
@Command(
    name = "status",
    description = {
      "Says whether a cluster is healthy, what is wrong, and what to do.",
      "If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD.",
      "Exit code 0: healthy. 1: not healthy. 2: wrong arguments. 3: the node gives no status."
    })
public final class StatusCommand implements Callable<Integer> {
  private static final int NO_STATUS_EXIT_CODE = 3;
  private static final String CLEAR_SCREEN = "\033[H\033[2J";

  @CommandLine.Mixin private DashboardApiClient api;

  @Option(names = "--json", description = "Prints one line of JSON, with the field 'healthy'.")
  private boolean json;

  @Option(names = "--watch", description = "Refreshes every second, until Ctrl-C.")
  private boolean watch;

  private record Outcome(int exitCode, String text) {}

  @Override
  public Integer call() throws InterruptedException {
    URI uri = api.uri("status");
    String clear = watch && !json && ProgressBar.hasTerminal() ? CLEAR_SCREEN : "";
    while (true) {
      Outcome outcome = fetchStatus(uri);
      System.out.println(clear + outcome.text());
      if (!watch || System.out.checkError()) {
        return outcome.exitCode();
      }
      TimeUnit.SECONDS.sleep(1);
    }
  }

  /**
   * Fetches the status, and returns the exit code and the text to print. A failure is returned in
   * the same way, so that {@code --watch} keeps running.
   */
  private Outcome fetchStatus(URI uri) {
    try {
      JsonNode response = DashboardApiClient.fetch("GET", uri, "problems");
      ClusterStatusReport status = DashboardApiClient.convert(response, ClusterStatusReport.class);
      return new Outcome(
          status.healthy() ? 0 : 1,
          json ? UntrustedText.escape(response.toString()) : StatusFormatter.format(status));
    } catch (IOException e) {
      String text = "No status from %s: %s".formatted(api.address(), explain(e));
      JsonNode failure =
          JsonNodeFactory.instance.objectNode().put("healthy", false).put("summary", text);
      return new Outcome(
          NO_STATUS_EXIT_CODE, UntrustedText.escape(json ? failure.toString() : text));
    }
  }

  /** Returns the reason of a failure with its advice, which depends on who has responded. */
  private static String explain(IOException failure) {
    String reason =
        failure instanceof UnknownHostException
            ? "unknown host"
            : String.valueOf(failure.getMessage());
    if (failure instanceof DashboardApiClient.RejectedException) {
      return reason;
    }
    return failure instanceof DashboardApiClient.UnavailableException
        ? reason + ". Try again, or ask another node"
        : reason
            + ". Check that this is a node's management port (node --http), or ask another node";
  }
}
