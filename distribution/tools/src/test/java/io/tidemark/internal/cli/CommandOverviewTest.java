package io.tidemark.internal.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;

class CommandOverviewTest {
  private final CommandLine root = Main.commandLine();

  @Test
  void the_help_lists_demo_node_and_status_first() {
    assertThat(listedCommands()).startsWith("demo", "node", "status");
  }

  @Test
  void the_help_has_exactly_one_short_line_for_each_command() {
    Set<String> commands = new TreeSet<>(root.getSubcommands().keySet());
    // The start script provides these commands.
    commands.addAll(List.of("kafka-topics", "bench", "chaos", "simulate"));

    assertThat(listedCommands()).containsExactlyInAnyOrderElementsOf(commands);
    assertThat(root.getUsageMessage(Ansi.OFF).lines()).allMatch(line -> line.length() <= 80);
  }

  @Test
  void the_help_of_a_command_lists_its_own_subcommands() {
    assertThat(root.getSubcommands().get("quorum").getUsageMessage(Ansi.OFF))
        .contains("Commands:", "recover")
        .doesNotContain("Get started:");
  }

  private List<String> listedCommands() {
    return root.getUsageMessage(Ansi.OFF)
        .lines()
        .dropWhile(line -> !line.equals("Get started:"))
        .filter(line -> line.startsWith(" "))
        .map(line -> line.strip().split(" ")[0])
        .toList();
  }
}
