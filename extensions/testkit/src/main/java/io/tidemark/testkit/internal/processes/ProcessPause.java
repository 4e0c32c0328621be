package io.tidemark.testkit.internal.processes;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * Suspends a node's process with SIGSTOP, so that a test can simulate a long garbage collection or
 * a frozen host.
 *
 * <p>If the test's JVM were killed meanwhile, the suspended process would be left behind forever.
 * The signals are therefore sent by a small shell script, which sends SIGCONT as soon as its
 * standard input is closed. That happens in {@link #resume}, but also when the test's JVM dies.
 */
final class ProcessPause {
  private static final String SCRIPT =
      "trap '' HUP INT TERM PIPE; kill -STOP $0 || exit; echo; read line; kill -CONT $0";

  private final Process suspendedProcess;
  private final Process shell;

  /** Suspends the process, and returns once SIGSTOP has been sent. */
  ProcessPause(Process process) throws IOException {
    suspendedProcess = process;
    shell = new ProcessBuilder("sh", "-c", SCRIPT, String.valueOf(process.pid())).start();
    if (shell.getInputStream().read() < 0 && process.isAlive()) {
      throw new IOException("cannot send SIGSTOP to process " + process.pid());
    }
    process.onExit().thenRun(shell::destroyForcibly);
  }

  /**
   * Returns whether this pause still suspends the given process, rather than an earlier process of
   * the same node.
   */
  boolean isSuspending(@Nullable Process process) {
    return suspendedProcess == process && shell.isAlive();
  }

  /** Resumes the process, and returns once SIGCONT has been sent. */
  void resume() {
    try {
      shell.getOutputStream().close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    shell.onExit().join();
  }
}
