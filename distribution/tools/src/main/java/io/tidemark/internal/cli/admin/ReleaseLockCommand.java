package io.tidemark.internal.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.internal.text.EscapingPrinter;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Implements {@code tidemark release-lock}, with which an operator forcibly releases a distributed
 * lock whose holder is stuck. The request goes to a node's HTTP management port, and can take up to
 * 10 seconds if the holder does not respond.
 */
@Command(
    name = "release-lock",
    description = {
      "Takes a lock from its holder, which takes up to 10 s.",
      "The node must allow changes (node --http-allow-changes). If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
    })
public final class ReleaseLockCommand implements Callable<Integer> {
  @CommandLine.Mixin private DashboardApiClient api;

  @CommandLine.Parameters(paramLabel = "LOCK", description = "The name of the lock.")
  private String name;

  @Override
  public Integer call() throws IOException {
    JsonNode released =
        api.requestField("DELETE", "lock?name=" + DashboardApiClient.urlEncode(name), "released");
    if (released.isEmpty()) {
      EscapingPrinter.err().printf("Lock '%s' has no holder%n", name);
      return 1;
    }
    EscapingPrinter.out().printf("Took lock '%s' from its holder %s%n", name, released.get(0));
    return 0;
  }
}
