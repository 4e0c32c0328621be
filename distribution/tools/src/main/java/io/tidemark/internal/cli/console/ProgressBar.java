package io.tidemark.internal.cli.console;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.text.UntrustedText;
import java.io.Console;
import java.io.PrintStream;
import java.util.function.LongSupplier;

/**
 * Shows the progress of a long-running command. On a terminal, it redraws a bar in place. If the
 * output is redirected, it prints a plain line every few seconds instead, so that log files stay
 * readable.
 */
public final class ProgressBar {
  private static final int WIDTH = 30;
  private static final long REDRAW_INTERVAL_NANOS = MILLISECONDS.toNanos(100);
  private static final long LINE_INTERVAL_NANOS = SECONDS.toNanos(2);

  /** The longer interval between lines while there is no progress. */
  private static final long UNCHANGED_INTERVAL_NANOS = SECONDS.toNanos(20);

  private final PrintStream out;
  private final boolean isTerminal;
  private final LongSupplier nanoTime;
  private String shownStep = "";
  private long shownDone;
  private long shownAtNanos;
  private boolean isLineOpen;

  public ProgressBar(PrintStream out, boolean isTerminal) {
    this(out, isTerminal, System::nanoTime);
  }

  ProgressBar(PrintStream out, boolean isTerminal, LongSupplier nanoTime) {
    this.out = out;
    this.isTerminal = isTerminal;
    this.nanoTime = nanoTime;
  }

  /**
   * Creates a progress bar on standard error, so that scripts can parse the results on standard
   * output.
   */
  public static ProgressBar onStandardError() {
    return new ProgressBar(System.err, hasTerminal() && System.getenv("TERM") != null);
  }

  /**
   * Shows a step's progress. Updates of the same step are rate-limited, so callers can call this as
   * often as they like.
   */
  public synchronized void show(String step, long done, long total) {
    long nowNanos = nanoTime.getAsLong();
    boolean isNewStep = !step.equals(shownStep);
    if (!isNewStep && nowNanos - shownAtNanos < minIntervalNanos(done)) {
      return;
    }
    shownStep = step;
    shownDone = done;
    shownAtNanos = nowNanos;
    if (isTerminal) {
      int filled = total == 0 ? WIDTH : (int) (WIDTH * done / total);
      String bar = "#".repeat(filled) + ".".repeat(WIDTH - filled);
      out.print(
          (isNewStep && isLineOpen ? "\n" : "")
              + "\r"
              + bar
              + " "
              + UntrustedText.escape(step)
              + " "
              + done
              + "/"
              + total);
      out.flush();
      isLineOpen = true;
    } else {
      out.println(UntrustedText.escape(step) + ": " + done + " of " + total);
    }
  }

  /** Shows the progress of a step whose total is unknown. The caller limits the rate. */
  public synchronized void showCount(String step, long done) {
    out.print("\r" + done + " " + UntrustedText.escape(step));
    out.flush();
    isLineOpen = true;
  }

  /** Returns how long after the last update this progress may be shown. */
  private long minIntervalNanos(long done) {
    if (isTerminal) {
      return REDRAW_INTERVAL_NANOS;
    }
    return done == shownDone ? UNCHANGED_INTERVAL_NANOS : LINE_INTERVAL_NANOS;
  }

  /** Prints a message on a line of its own, below the current bar. */
  public synchronized void printMessage(String message) {
    endLine();
    out.println(UntrustedText.escape(message));
  }

  /** Ends the current bar's line, so that other output can follow. */
  public synchronized void endLine() {
    if (isLineOpen) {
      out.println();
      isLineOpen = false;
    }
    shownStep = "";
  }

  /** Returns whether the process is attached to a terminal, and not to a pipe or a file. */
  @SuppressWarnings(
      "SystemConsoleNull") // Since Java 25, a process without a terminal may have none.
  public static boolean hasTerminal() {
    Console console = System.console();
    return console != null && console.isTerminal();
  }
}
