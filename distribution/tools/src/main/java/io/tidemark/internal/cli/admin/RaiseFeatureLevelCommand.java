package io.tidemark.internal.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.internal.text.EscapingPrinter;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Implements {@code tidemark raise-feature-level}, the last step of a rolling upgrade. The feature
 * level is a cluster-wide number that determines which wire and storage formats nodes may use.
 * Raising it enables the newest formats that all nodes support, and rules out a rollback to
 * releases without them.
 */
@Command(
    name = "raise-feature-level",
    description = {
      "Raises the cluster's feature level after an upgrade, to the highest one that all nodes support."
          + " This cannot be undone: versions without that level no longer start.",
      "The node must allow changes (node --http-allow-changes). If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
    })
public final class RaiseFeatureLevelCommand implements Callable<Integer> {
  @CommandLine.Mixin private DashboardApiClient api;

  @Override
  public Integer call() throws IOException {
    JsonNode response;
    try {
      response = DashboardApiClient.fetch("PUT", api.uri("level"), "level");
    } catch (SocketException | SocketTimeoutException | UnknownHostException e) {
      throw api.noResponseError(e);
    }
    EscapingPrinter.out()
        .println(
            "The cluster is at feature level %s, the highest one that all nodes support"
                .formatted(response.get("level").asInt()));
    return 0;
  }
}
