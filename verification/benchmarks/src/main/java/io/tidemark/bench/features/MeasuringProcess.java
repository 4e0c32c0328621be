package io.tidemark.bench.features;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.bench.features.MeasuringMain.Job;
import io.tidemark.bench.features.fixture.Fixture;
import io.tidemark.bench.features.fixture.ServerProcesses;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts and controls the JVM of {@link MeasuringMain}. Features need a JVM of their own, because
 * it holds three nodes, and needs Kafka's client or the budget's agent. The processes and their
 * directory are removed at the end, even after a failure or Ctrl-C.
 */
public final class MeasuringProcess implements AutoCloseable {
  private final ObjectMapper json = new ObjectMapper();
  private final Path directory;
  private final Process process;

  /**
   * Starts the JVM.
   *
   * @param kafka the build directory of the project {@code cluster/kafka}, if a job needs Kafka
   * @param jvmOptions returns additional options, and may put files into the given directory
   */
  public MeasuringProcess(
      ClusterOptions options, @Nullable Path kafka, Function<Path, List<String>> jvmOptions)
      throws IOException {
    String classPath = System.getProperty("java.class.path");
    String kafkaClassPath = "";
    if (kafka != null) {
      classPath += File.pathSeparator + clientJarIn(kafka.resolve("lib"));
      kafkaClassPath = kafka.resolve("classes") + File.pathSeparator + kafka.resolve("lib") + "/*";
    }
    directory = Files.createTempDirectory(options.parent(), "tidemark-bench");
    var fixture =
        new Fixture.Options(
            directory.toString(), options.flush(), kafkaClassPath, options.nodeOptions());
    List<String> command = new ArrayList<>(List.of(ServerProcesses.JAVA, "-Xms2g", "-Xmx2g"));
    command.add("-Dsun.misc.unsafe.memory.access=allow");
    command.add("--enable-native-access=ALL-UNNAMED");
    command.add("-Dtidemark.home=" + System.getProperty("tidemark.home"));
    command.addAll(jvmOptions.apply(directory));
    command.addAll(options.nodeOptions());
    command.addAll(List.of("-cp", classPath, MeasuringMain.class.getName()));
    command.add(json.writeValueAsString(fixture));
    process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    Runtime.getRuntime().addShutdownHook(new Thread(this::close, "features-clean-up"));
  }

  /** Kafka's other libraries must stay off the class path, because they conflict with Akka's. */
  private static Path clientJarIn(Path libraries) throws IOException {
    try (Stream<Path> jars = Files.list(libraries)) {
      return jars.filter(jar -> jar.getFileName().toString().startsWith("kafka-clients-"))
          .findAny()
          .orElseThrow(() -> new IOException(libraries + " lacks the jar of kafka-clients"));
    }
  }

  /** Runs a job, and throws if the job fails or one of its results is wrong. */
  public Rounds measure(Job job) throws IOException {
    process.outputWriter().append(json.writeValueAsString(job)).append('\n').flush();
    for (String line; (line = process.inputReader().readLine()) != null; ) {
      if (line.startsWith(MeasuringMain.RESULT)) {
        return json.readValue(line.substring(MeasuringMain.RESULT.length()), Rounds.class);
      }
      System.err.println(line);
    }
    throw new IOException(
        "the row %s failed at the size %s; the cause is printed above"
            .formatted(job.row(), job.size()));
  }

  @Override
  public synchronized void close() {
    List<ProcessHandle> servers = process.children().toList();
    process.destroyForcibly().onExit().join();
    for (ProcessHandle server : servers) {
      server.destroyForcibly();
      // In a container without an init process, a killed orphan never counts as exited.
      server.onExit().completeOnTimeout(server, 5, TimeUnit.SECONDS).join();
    }
    try {
      if (Files.exists(directory)) {
        TemporaryDirectories.delete(directory);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot remove " + directory, e);
    }
  }
}
