package io.tidemark.interop;

import io.tidemark.jvm.JavaCommand;
import io.tidemark.processes.Polling;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A process of a test. Its output stays in {@code target/runs}. */
final class Program implements AutoCloseable {
  /** For a JVM that runs for seconds. */
  static final List<String> SMALL =
      List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

  private final Path dir;
  private final Process process;
  private boolean stopped;

  Program(String name, List<String> command) throws IOException {
    dir = directory(name);
    process =
        new ProcessBuilder(command)
            .redirectOutput(dir.resolve("out").toFile())
            .redirectError(dir.resolve("errors").toFile())
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
  }

  /** A new one, by a relative path, which has no spaces. */
  static Path directory(String name) throws IOException {
    return Files.createTempDirectory(Files.createDirectories(Path.of("target/runs")), name + "-");
  }

  static Path file(String content) throws IOException {
    return Files.writeString(directory("input").resolve("file"), content);
  }

  /** Formats a command line, and splits it at spaces. */
  static List<String> words(String line, Object... values) {
    return List.of(line.formatted(values).strip().split("\\s+"));
  }

  static Program start(String line, Object... values) throws IOException {
    List<String> command = words(line, values);
    return new Program(Path.of(command.get(0)).getFileName().toString(), command);
  }

  /**
   * @param arguments a class or a source file, and its arguments
   */
  static Program java(List<String> options, String classPath, List<String> arguments)
      throws IOException {
    List<String> command = new ArrayList<>(List.of(JavaCommand.JAVA, "-cp", classPath));
    command.addAll(options);
    command.addAll(arguments);
    return new Program(Path.of(arguments.get(0)).getFileName().toString(), command);
  }

  Program withInput(List<String> lines) throws IOException {
    try (Writer input = process.outputWriter()) {
      input.write(String.join("\n", lines) + "\n");
    }
    return this;
  }

  /** The complete lines that it has printed so far. */
  List<String> lines() throws IOException {
    if (!process.isAlive() && process.exitValue() != 0 && !stopped) {
      throw failure("ended with " + process.exitValue());
    }
    String text = Files.readString(dir.resolve("out"));
    return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
  }

  /** Waits for its success, and returns its output. */
  List<String> result() throws IOException, InterruptedException {
    if (!process.waitFor(Polling.TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      kill();
      throw failure("did not end");
    }
    return lines();
  }

  private AssertionError failure(String what) throws IOException {
    String printed = Files.readString(dir.resolve("out")) + Files.readString(dir.resolve("errors"));
    return new AssertionError(
        "%s %s:%n%s"
            .formatted(dir, what, printed.substring(Math.max(0, printed.length() - 4_000))));
  }

  Process process() {
    return process;
  }

  /** SIGTERM; returns its output. */
  List<String> stop() throws IOException, InterruptedException {
    stopped = true;
    process.destroy();
    return result();
  }

  /** SIGKILL. */
  void kill() {
    stopped = true;
    process.destroyForcibly().onExit().join();
  }

  @Override
  public void close() {
    kill();
  }
}
