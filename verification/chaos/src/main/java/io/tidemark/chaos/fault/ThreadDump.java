package io.tidemark.chaos.fault;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Appends a thread dump of another JVM to a file, using {@code jcmd}, to help diagnose a chaos test
 * that is stuck.
 */
final class ThreadDump {
  private static final long TIMEOUT_SECONDS = 20;

  private ThreadDump() {}

  /**
   * Appends the JVM's thread dump, or the error message of {@code jcmd}, to the file. It waits for
   * at most 20 seconds.
   */
  static void append(Process jvm, Path file) throws IOException, InterruptedException {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    Process dump =
        new ProcessBuilder(
                jcmd, "-J-XX:TieredStopAtLevel=1", Long.toString(jvm.pid()), "Thread.print")
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(file.toFile()))
            .start();
    dump.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    dump.destroyForcibly();
  }
}
