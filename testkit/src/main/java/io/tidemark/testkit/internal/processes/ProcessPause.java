package io.tidemark.testkit.internal.processes;

import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Holds a process with SIGSTOP. A stopped process cannot notice that its parent has died, and would
 * stay for ever. So a shell sends both signals: it sends SIGCONT when its input ends, which also
 * happens when this process is killed.
 */
final class ProcessPause {
  private static final String SCRIPT =
      "trap '' HUP INT TERM PIPE; kill -STOP $0 || exit; echo; read line; kill -CONT $0";

  private final Process held;
  private final Process shell;

  /** Returns when the signal is sent. */
  ProcessPause(Process process) throws IOException {
    held = process;
    shell = new ProcessBuilder("sh", "-c", SCRIPT, String.valueOf(process.pid())).start();
    if (shell.getInputStream().read() < 0 && process.isAlive()) {
      throw new IOException("cannot send SIGSTOP to process " + process.pid());
    }
    process.onExit().thenRun(shell::destroyForcibly);
  }

  boolean holds(Process process) {
    return held == process && shell.isAlive();
  }

  void end() {
    try {
      shell.getOutputStream().close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    shell.onExit().join();
  }
}
