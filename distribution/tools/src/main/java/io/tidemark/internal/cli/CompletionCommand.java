package io.tidemark.internal.cli;

import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Implements {@code tidemark completion}, which prints a script that gives Bash and Zsh tab
 * completion for Tidemark's commands and options.
 */
@Command(
    name = "completion",
    description = {
      "Prints a script that completes commands and options in Bash and Zsh.",
      "Use it with: source <(tidemark completion)"
    })
final class CompletionCommand implements Callable<Integer> {
  @CommandLine.Spec private CommandSpec spec;

  @Override
  public Integer call() {
    CommandSpec root = spec.root();
    // The start script runs Kafka's tools and the simulator, so picocli does not know them yet.
    for (String command : System.getProperty("tidemark.script-commands", "").split(" ")) {
      if (!command.isEmpty()) {
        root.addSubcommand(command, CommandSpec.create());
      }
    }
    spec.commandLine().getOut().println(AutoComplete.bash(root.name(), root.commandLine()));
    return 0;
  }
}
