package io.tidemark.bench.start;

import static java.util.stream.Collectors.joining;

import akka.Done;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * Implements {@code bench start}, which measures how long a new single node needs from its launch
 * to its first reply, compared with an Akka application without Tidemark.
 */
@Command(
    name = "start",
    description = {
      "Launches a counter state machine on one new node, and then the same counter on Akka without"
          + " Tidemark, and reports the time until the first reply of each.",
      "The JVMs get no options except --node-option. --flush and --security have no effect."
    })
public final class StartCommand implements Callable<Integer> {
  /** The jars whose settings and serializers the README's application would not have to load. */
  private static final String OPTIONAL_JARS =
      "akka-(http|management|parsing).*|tidemark-(tools|backup|kafka|management|s3|testkit).*";

  private static final String OPTIONAL_AND_TIDEMARK_JARS =
      OPTIONAL_JARS + "|tidemark-(?!benchmarks).*";

  /** The protocol in an actor system's address, which is the last part of the root package. */
  private static final String PROTOCOL = Done.class.getPackageName().replaceAll(".*\\.", "");

  private record StartTime(double seconds, double cpuSeconds) {}

  @Mixin private ClusterOptions options;

  @Override
  public Integer call() throws Exception {
    options.check();
    return BenchmarkRunner.executeWithoutCluster(options, Map.of(), this::measurePair);
  }

  private RunResults measurePair() throws IOException {
    StartTime tidemark =
        measure(
            TidemarkCounterApplication.class, TidemarkCounterApplication.SETTINGS, OPTIONAL_JARS);
    StartTime plain =
        measure(
            PlainCounterApplication.class,
            PlainCounterApplication.SETTINGS,
            OPTIONAL_AND_TIDEMARK_JARS);
    return new RunResults()
        .add("seconds", "seconds until the first reply", tidemark.seconds(), 2)
        .add("plainSeconds", "the same without Tidemark", plain.seconds(), 2)
        .add("ratio", "ratio to plain Akka", tidemark.seconds() / plain.seconds(), 2)
        .add("cpuSeconds", "CPU seconds until the first reply", tidemark.cpuSeconds(), 2)
        .add("plainCpuSeconds", "the same without Tidemark", plain.cpuSeconds(), 2);
  }

  private StartTime measure(Class<?> application, String settings, String excludedJars)
      throws IOException {
    Path directory = Files.createTempDirectory(options.parent(), "tidemark-bench");
    try {
      Files.writeString(
          directory.resolve("application.conf"),
          settings.formatted(FreePorts.find(1).get(0), PROTOCOL));
      List<String> command = new ArrayList<>();
      command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
      command.addAll(options.nodeOptions());
      command.addAll(
          List.of("-Dconfig.file=application.conf", "-cp", classPathWithout(excludedJars)));
      command.add(application.getName());
      return awaitFirstReply(
          new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true));
    } finally {
      TemporaryDirectories.delete(directory);
    }
  }

  private static StartTime awaitFirstReply(ProcessBuilder application) throws IOException {
    long launchNanos = System.nanoTime();
    Process process = application.start();
    try (BufferedReader output = process.inputReader()) {
      List<String> log = new ArrayList<>();
      for (String line = output.readLine(); line != null; line = output.readLine()) {
        if (line.startsWith(FirstReply.PREFIX)) {
          long cpuMillis = Long.parseLong(line.substring(FirstReply.PREFIX.length()));
          return new StartTime((System.nanoTime() - launchNanos) / 1e9, cpuMillis / 1e3);
        }
        log.add(line);
      }
      throw new IOException("The application exited without a reply:\n" + String.join("\n", log));
    } finally {
      process.destroyForcibly().onExit().join();
    }
  }

  private static String classPathWithout(String excludedJars) {
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .map(File::new)
        .filter(entry -> !entry.getName().matches(excludedJars))
        .map(File::getAbsolutePath)
        .collect(joining(File.pathSeparator));
  }
}
