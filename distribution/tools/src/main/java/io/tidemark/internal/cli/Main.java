package io.tidemark.internal.cli;

import io.tidemark.internal.cli.admin.BackupCommand;
import io.tidemark.internal.cli.admin.HistoryCommand;
import io.tidemark.internal.cli.admin.MachineCommand;
import io.tidemark.internal.cli.admin.PartitionCommand;
import io.tidemark.internal.cli.admin.RaiseFeatureLevelCommand;
import io.tidemark.internal.cli.admin.ReleaseLockCommand;
import io.tidemark.internal.cli.admin.RemoveMachineTypeCommand;
import io.tidemark.internal.cli.admin.RestoreCommand;
import io.tidemark.internal.cli.admin.StatusCommand;
import io.tidemark.internal.cli.client.GroupsCommand;
import io.tidemark.internal.cli.client.TopicsCommand;
import io.tidemark.internal.cli.console.FailureFormatter;
import io.tidemark.internal.cli.console.VersionProvider;
import io.tidemark.internal.cli.demo.DemoCommand;
import io.tidemark.internal.cli.log.LogCommand;
import io.tidemark.internal.cli.quorum.QuorumCommand;
import io.tidemark.internal.cli.records.ConsumeCommand;
import io.tidemark.internal.cli.records.ProduceCommand;
import io.tidemark.internal.text.EscapingPrinter;
import java.util.ServiceLoader;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * The entry point of {@code bin/tidemark}. It dispatches to the subcommands with picocli, and
 * prints failures as one line instead of a stack trace. The exit code is 2 for invalid arguments,
 * and 1 if a command throws.
 */
@Command(
    name = "tidemark",
    description =
        "Tidemark embeds a replicated log, replicated state machines and a journal for"
            + " event-sourced entities in an Akka application. These commands run, inspect, back up"
            + " and repair a cluster. To see a failover, start with 'bin/tidemark demo'.",
    subcommands = {
      NodeCommand.class,
      StatusCommand.class,
      TopicsCommand.class,
      GroupsCommand.class,
      ProduceCommand.class,
      ConsumeCommand.class,
      PartitionCommand.class,
      RaiseFeatureLevelCommand.class,
      HistoryCommand.class,
      MachineCommand.class,
      ReleaseLockCommand.class,
      RemoveMachineTypeCommand.class,
      BackupCommand.class,
      RestoreCommand.class,
      DemoCommand.class,
      LogCommand.class,
      QuorumCommand.class,
      CompletionCommand.class,
      CommandLine.HelpCommand.class
    })
public final class Main implements Runnable {

  /** The exit code for invalid arguments. */
  public static final int USAGE_EXIT_CODE = 2;

  private static final String LOGBACK_CONFIG_PROPERTY = "logback.configurationFile";

  @CommandLine.Spec private CommandLine.Model.CommandSpec spec;

  private Main() {}

  @Override
  public void run() {
    throw new CommandLine.ParameterException(spec.commandLine(), "a command is missing");
  }

  public static void main(String[] args) {
    configureLogging();
    System.exit(execute(args));
  }

  /**
   * Selects the command line's Logback configuration. The file is not named logback.xml, so that it
   * cannot conflict with an application's own.
   */
  static void configureLogging() {
    if (System.getProperty(LOGBACK_CONFIG_PROPERTY) == null) {
      System.setProperty(LOGBACK_CONFIG_PROPERTY, "tidemark-logback.xml");
    }
  }

  /** Runs a command, and returns its exit code without exiting the JVM. */
  public static int execute(String... args) {
    return commandLine().execute(args);
  }

  static CommandLine commandLine() {
    CommandLine commandLine = new CommandLine(new Main());
    addHelpAndVersionOptions(commandLine);
    ServiceLoader.load(Subcommand.class).forEach(commandLine::addSubcommand);
    // IDs and names may begin with @, which picocli would treat as a reference to an argument file.
    commandLine.setExpandAtFiles(false);
    commandLine.setParameterExceptionHandler(Main::handleUsageError);
    commandLine.setExecutionExceptionHandler(Main::handleFailure);
    CommandOverview.install(commandLine);
    return commandLine;
  }

  /** Gives a command and all its subcommands the options {@code --help} and {@code --version}. */
  private static void addHelpAndVersionOptions(CommandLine command) {
    if (!command.getCommandSpec().helpCommand()) {
      command
          .getCommandSpec()
          .mixinStandardHelpOptions(true)
          .versionProvider(new VersionProvider());
      command.getSubcommands().values().forEach(Main::addHelpAndVersionOptions);
    }
  }

  /** Prints an error about invalid arguments in one line, and returns the exit code. */
  private static int handleUsageError(CommandLine.ParameterException e, String[] args) {
    String command = e.getCommandLine().getCommandSpec().qualifiedName();
    EscapingPrinter.err()
        .println(
            command
                + ": "
                + joinLines(String.valueOf(e.getMessage()))
                + "; see "
                + command
                + " --help");
    return USAGE_EXIT_CODE;
  }

  /** Prints a command's exception in one line, and returns the exit code. */
  private static int handleFailure(
      Exception e, CommandLine commandLine, CommandLine.ParseResult parsed) {
    String command = commandLine.getCommandSpec().qualifiedName();
    EscapingPrinter.err().println(command + ": " + joinLines(FailureFormatter.format(e)));
    return 1;
  }

  private static String joinLines(String message) {
    return message.replaceAll("\\s*\\R\\s*", " ");
  }
}
