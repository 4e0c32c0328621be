package io.tidemark.internal.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.processes.ForkedJava;
import io.tidemark.processes.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;

/** The command line in a process of its own, with a directory for temporary files of its own. */
public final class CommandLineProcess {
  private static final Duration TIMEOUT = Duration.ofSeconds(240);

  private final Path out;
  private final Path err;
  private final Path temporary;
  private final Process process;
  private final Set<ProcessHandle> children = new HashSet<>();

  /**
   * @param dir for its output and its temporary files
   */
  CommandLineProcess(Path dir, List<String> arguments) throws IOException, InterruptedException {
    this(dir, ForkedJava.production(), arguments);
  }

  /**
   * @param java the command that starts the JVM, up to its main class
   */
  CommandLineProcess(Path dir, List<String> java, List<String> arguments) throws IOException {
    this.out = dir.resolve("out");
    this.err = dir.resolve("err");
    this.temporary = Files.createDirectories(dir.resolve("temporary"));
    // A shell that runs the tests in the background has SIGINT ignored, and so would we.
    List<String> command = new ArrayList<>(List.of("env", "--default-signal=INT"));
    command.addAll(java);
    command.addAll(List.of("-Xmx512m", "-Djava.io.tmpdir=" + temporary, Main.class.getName()));
    command.addAll(arguments);
    this.process =
        new ProcessBuilder(command)
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
  }

  /** Runs a command to its end, with its output and temporary files in {@code dir}. */
  public static CommandResult run(Path dir, List<String> arguments)
      throws IOException, InterruptedException {
    CommandLineProcess command = new CommandLineProcess(dir, arguments);
    return new CommandResult(command.awaitExit(), command.output(), command.error());
  }

  /** Returns the exit code. */
  int awaitExit() {
    awaitCondition("its end", () -> !process.isAlive());
    return process.exitValue();
  }

  /** For a long run: the time limit starts again with each report of progress. */
  int awaitExitWhileItReports() {
    while (process.isAlive()) {
      int printed = error().length();
      awaitCondition("its next line", () -> !process.isAlive() || error().length() > printed);
    }
    return process.exitValue();
  }

  void awaitError(String text) {
    awaitCondition("'" + text + "'", () -> !process.isAlive() || error().contains(text));
  }

  void awaitFile(Path file, String text) {
    awaitCondition(
        text + " in " + file,
        () -> !process.isAlive() || Files.exists(file) && read(file).contains(text));
  }

  private void awaitCondition(String what, BooleanSupplier condition) {
    try {
      Polling.await(what, TIMEOUT)
          .pollInterval(Duration.ofMillis(100))
          .until(
              () -> {
                process.descendants().forEach(children::add);
                return condition.getAsBoolean();
              });
    } catch (ConditionTimeoutException e) {
      process.destroyForcibly();
      fail("timed out waiting for " + what + ": " + output() + error(), e);
    }
  }

  /** SIGINT, as by Ctrl-C. */
  void interrupt() throws IOException, InterruptedException {
    Process kill = new ProcessBuilder("kill", "-INT", String.valueOf(process.pid())).start();
    assertEquals(0, kill.waitFor());
  }

  String output() {
    return read(out);
  }

  String error() {
    return read(err);
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  JsonNode json() throws IOException {
    List<String> lines = output().lines().toList();
    return new ObjectMapper().readTree(lines.get(lines.size() - 1));
  }

  int childrenSeen() {
    return children.size();
  }

  void assertNothingLeft() throws IOException {
    assertEquals(List.of(), children.stream().filter(ProcessHandle::isAlive).toList());
    try (Stream<Path> left = Files.list(temporary)) {
      assertEquals(
          List.of(),
          left.map(path -> path.getFileName().toString())
              .filter(name -> name.startsWith("tidemark"))
              .toList());
    }
  }
}
