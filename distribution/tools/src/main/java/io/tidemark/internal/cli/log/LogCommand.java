package io.tidemark.internal.cli.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.inspect.StorageInspection;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code tidemark log}, whose subcommands list, dump and verify the logs in a node's
 * storage directory. They read the files directly and never change them, so they work on a running
 * node, a stopped node or a copy. This class defines the options, and {@link LogInspectionRun} does
 * the work.
 */
@Command(
    name = "log",
    description = {
      "Inspects storage directories, including copies and directories in use. It does not"
          + " change them.",
      "Exit code 1 when something is damaged or not supported, 2 when the command line is wrong."
    },
    subcommands = {
      LogCommand.ListLogs.class,
      LogCommand.DumpLogs.class,
      LogCommand.VerifyLogs.class
    })
public final class LogCommand implements Runnable {
  @CommandLine.Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "list, dump or verify is missing");
  }

  /** The logs to show, and the format. */
  static final class Selection {
    @CommandLine.Spec(CommandLine.Spec.Target.MIXEE)
    private CommandSpec spec;

    @Parameters(
        paramLabel = "DIR",
        arity = "1..*",
        description = "Storage directories of nodes (tidemark.storage.directory).")
    private List<Path> directories = new ArrayList<>();

    @Option(
        names = "--id",
        paramLabel = "ID",
        description = "Only this persistence id; repeatable.")
    private List<String> persistenceIds = new ArrayList<>();

    @Option(
        names = "--topic",
        paramLabel = "TOPIC",
        description = "Only the partitions of the topic with this name; repeatable.")
    private List<String> topics = new ArrayList<>();

    @Option(names = "--json", description = "Prints the output as lines of JSON.")
    private boolean json;

    /** Validates the arguments, inspects the selected logs, and returns the exit code. */
    private int run(InspectionOutput.Task task, InspectionOutput.Range range) throws Exception {
      for (Path directory : directories) {
        check(Files.exists(directory), directory + ": no such directory");
        check(Files.isDirectory(directory), directory + ": not a directory");
        check(
            StorageInspection.isStorageDirectory(directory),
            directory + ": not a storage directory, because it has no meta.properties");
      }
      // Buffer the output, because flushing every line would slow down a large dump.
      PrintStream buffered =
          new PrintStream(
              new BufferedOutputStream(new FileOutputStream(FileDescriptor.out)), false, UTF_8);
      InspectionOutput out =
          json ? new JsonInspectionOutput(buffered) : new TextInspectionOutput(buffered);
      LogFilter filter = new LogFilter(persistenceIds, topics);
      LogInspectionRun run =
          new LogInspectionRun(task, range, filter, out, ProgressBar.onStandardError());
      boolean passed;
      try {
        passed = run.inspect(directories);
      } finally {
        buffered.flush();
      }
      for (String id : persistenceIds) {
        check(
            filter.hasFoundId(id), "--id " + id + ": no such persistence id; 'log list' has them");
      }
      for (String topic : topics) {
        check(
            filter.hasFoundTopic(topic),
            "--topic " + topic + ": no replica of such a topic; 'log list' has them");
      }
      return passed ? 0 : 1;
    }

    /** Fails the command with a usage error unless the condition holds. */
    private void check(boolean condition, String message) {
      if (!condition) {
        throw new ParameterException(spec.commandLine(), message);
      }
    }
  }

  @Command(
      name = "list",
      description =
          "Lists persistence ids with their sequence numbers, offsets, leader epoch and size.")
  static final class ListLogs implements Callable<Integer> {
    @Mixin private Selection selection;

    @Override
    public Integer call() throws Exception {
      return selection.run(InspectionOutput.Task.LIST, InspectionOutput.Range.ALL);
    }
  }

  @Command(
      name = "verify",
      description =
          "Reads everything and checks every checksum, the order of entries and segments,"
              + " each log's checkpoint file ('marks'), the record batches and the snapshots.")
  static final class VerifyLogs implements Callable<Integer> {
    @Mixin private Selection selection;

    @Override
    public Integer call() throws Exception {
      return selection.run(InspectionOutput.Task.VERIFY, InspectionOutput.Range.ALL);
    }
  }

  @Command(
      name = "dump",
      description = "Prints snapshots, entries, record batches and leader epochs.")
  static final class DumpLogs implements Callable<Integer> {
    @Mixin private Selection selection;

    @Option(
        names = "--from",
        description = "The first sequence number (default: ${DEFAULT-VALUE}).")
    private long from = 1;

    @Option(names = "--to", description = "The last sequence number.")
    private long to = Long.MAX_VALUE;

    @Option(names = "--from-offset", description = "Only batches with this offset or later ones.")
    private @Nullable Long fromOffset;

    @Option(names = "--to-offset", description = "Only batches with this offset or earlier ones.")
    private @Nullable Long toOffset;

    @Option(names = "--records", description = "Prints the records of the batches too.")
    private boolean records;

    @Override
    public Integer call() throws Exception {
      selection.check(from >= 1, "--from " + from + " is below 1");
      selection.check(from <= to, "--from " + from + " is above --to " + to);
      long first = fromOffset == null ? 0 : fromOffset;
      long last = toOffset == null ? Long.MAX_VALUE : toOffset;
      selection.check(first <= last, "--from-offset " + first + " is above --to-offset " + last);
      boolean byOffset = fromOffset != null || toOffset != null;
      return selection.run(
          InspectionOutput.Task.DUMP,
          new InspectionOutput.Range(from, to, byOffset, first, last, records));
    }
  }
}
