package io.tidemark.internal.cli.admin;

import io.tidemark.internal.text.EscapingPrinter;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Implements {@code tidemark remove-machine-type}, which permanently deletes all state machines of
 * a type that the application has retired. The cluster rejects the request while any node still
 * runs that type.
 */
@Command(
    name = "remove-machine-type",
    description = {
      "Permanently deletes all state machines of a type that no node runs.",
      "The node must allow changes (node --http-allow-changes). If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
    })
public final class RemoveMachineTypeCommand implements Callable<Integer> {
  @CommandLine.Mixin private DashboardApiClient api;

  @CommandLine.Parameters(
      paramLabel = "TYPE",
      description = "The name of the type; map.NAME for a map.")
  private String name;

  @Override
  public Integer call() throws IOException {
    api.requestField("DELETE", "type?type=" + DashboardApiClient.urlEncode(name), "done");
    EscapingPrinter.out().printf("Removed machine type '%s'%n", name);
    return 0;
  }
}
