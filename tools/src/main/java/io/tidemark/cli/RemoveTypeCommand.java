package io.tidemark.cli;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** Deletes all machines of a type that no node runs, for good. */
@Command(
    name = "remove-type",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    description = {
      "Deletes all machines of a type that no node runs, for good.",
      "The node must allow changes (node --http-changes). If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
    })
final class RemoveTypeCommand implements Callable<Integer> {
  @CommandLine.Mixin private DashboardApi api;

  @CommandLine.Parameters(
      paramLabel = "TYPE",
      description = "The name of the type; map.NAME for a map.")
  private String name;

  @Override
  public Integer call() throws IOException {
    api.call("DELETE", "type?type=" + DashboardApi.encode(name), "done");
    System.out.printf("Removed machine type '%s'%n", name);
    return 0;
  }
}
