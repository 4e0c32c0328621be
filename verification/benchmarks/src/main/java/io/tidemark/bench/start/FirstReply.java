package io.tidemark.bench.start;

import java.util.concurrent.CompletionStage;

/** Tells {@link StartCommand} that an application has got its first reply. */
final class FirstReply {
  /** Begins the line of output that ends with the process's CPU time in milliseconds. */
  static final String PREFIX = "first reply ";

  private FirstReply() {}

  /** Waits for the reply, and exits without a shutdown, which would only prolong the benchmark. */
  static void printAndExit(CompletionStage<Long> reply) {
    try {
      reply.toCompletableFuture().join();
      long cpuMillis = ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis();
      System.out.println(PREFIX + cpuMillis);
    } catch (RuntimeException e) {
      System.out.println("The first request failed: " + e);
    }
    Runtime.getRuntime().halt(0);
  }
}
