package io.tidemark.benchmark;

import io.tidemark.bench.callers.CpuTime;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Controls the child process that benchmarks one system, such as Tidemark or Kafka, for {@link
 * ClusterBenchmark}. The child starts and stops its own cluster, generates the load, and prints
 * each result as a line of JSON.
 */
final class ContestantProcess {
  /** The CPU time of a compiler thread that has exited could not be counted. */
  private static final String KEEP_COMPILER_THREADS = "-XX:-UseDynamicNumberOfCompilerThreads";

  private final List<String> command;
  private final Process process;
  private final Thread ending = new Thread(this::destroy);

  ContestantProcess(List<String> command, String jvmOptions) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
    // Java's launcher reads it, in the client and in the nodes that the client starts.
    builder.environment().put("JDK_JAVA_OPTIONS", jvmOptions + " " + KEEP_COMPILER_THREADS);
    // For fairness, because the other systems have no class data sharing archive either.
    builder.environment().put("TIDEMARK_CLASS_ARCHIVE", "off");
    this.command = command;
    this.process = builder.start();
    Runtime.getRuntime().addShutdownHook(ending);
  }

  CpuTime cpuTime() {
    return CpuTime.of(List.of(process.toHandle()));
  }

  void beginTurn(String line) throws IOException {
    process.outputWriter().append(line).append('\n').flush();
  }

  /** Waits for its next line of JSON. */
  String result() throws IOException {
    for (String line; (line = process.inputReader().readLine()) != null; ) {
      if (line.startsWith("{")) {
        return line;
      }
    }
    throw new IllegalStateException("no result from " + command);
  }

  void awaitEnd() throws IOException, InterruptedException {
    process.getOutputStream().close();
    List<String> rest = process.inputReader().lines().toList();
    int code = process.waitFor();
    Runtime.getRuntime().removeShutdownHook(ending);
    if (code != 0) {
      throw new IllegalStateException("%s exited with code %s: %s".formatted(command, code, rest));
    }
  }

  /** Lets the child stop its nodes on SIGTERM, and kills whatever remains after 15 seconds. */
  private void destroy() {
    List<ProcessHandle> nodes = process.descendants().toList();
    process.destroy();
    process.onExit().completeOnTimeout(process, 15, TimeUnit.SECONDS).join();
    process.destroyForcibly();
    nodes.forEach(ProcessHandle::destroyForcibly);
  }
}
