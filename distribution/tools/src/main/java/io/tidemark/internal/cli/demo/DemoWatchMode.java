package io.tidemark.internal.cli.demo;

import io.tidemark.internal.cli.console.ProgressBar;
import java.io.Console;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Implements {@code tidemark demo --watch}. It opens the dashboard in a browser, and slows the demo
 * down so that a person can follow the failover there.
 */
final class DemoWatchMode {
  /**
   * The time over which the writes are spread. A node is killed halfway through, and restarted at
   * the end.
   */
  private static final long WRITING_NANOS = TimeUnit.SECONDS.toNanos(24);

  private static final long FINAL_PAUSE_SECONDS = 8;
  private static final long STEP_PAUSE_SECONDS = 6;

  private final long startNanos = System.nanoTime();

  /**
   * Prints the dashboard's URL, and tries to open it in a browser.
   *
   * @param address the management port of a node that survives
   * @param fragment selects the dashboard's page; empty for the first page
   */
  DemoWatchMode(String address, String fragment, ProgressBar progress) {

    String url = "http://" + address + "/tidemark/" + fragment;
    progress.printMessage("watch it at " + url);
    String opener = System.getProperty("os.name").startsWith("Mac") ? "open" : "xdg-open";
    try {
      new ProcessBuilder(System.getenv().getOrDefault("BROWSER", opener), url)
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .start();
    } catch (IOException e) {
      progress.printMessage("no browser was found; open that address yourself");
    }
  }

  /** Sleeps until the record is due, so that the writes are spread evenly. */
  void sleepUntilDue(long sequenceNr, int recordCount) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(
        startNanos + WRITING_NANOS / recordCount * sequenceNr - System.nanoTime());
  }

  /** Leaves time to look at the outcome of a step. */
  void pauseAfterStep() throws InterruptedException {
    TimeUnit.SECONDS.sleep(STEP_PAUSE_SECONDS);
  }

  /**
   * Keeps the cluster running until the user presses Enter or, without a terminal, for a few
   * seconds.
   */
  void pauseBeforeShutdown() throws InterruptedException {
    Console terminal = ProgressBar.hasTerminal() ? System.console() : null;
    if (terminal == null) {
      TimeUnit.SECONDS.sleep(FINAL_PAUSE_SECONDS);
    } else {
      terminal.readLine("The cluster still runs. Press Enter to shut it down and see the result. ");
    }
  }
}
