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
  private static final long TERMINAL_NANOS = MILLISECONDS.toNanos(100);
  private static final long LINE_NANOS = SECONDS.toNanos(2);

  /** The longer interval between lines while there is no progress. */
  private static final long UNCHANGED_NANOS = SECONDS.toNanos(20);

  private final PrintStream out;
  private final boolean terminal;
  private final LongSupplier nanoTime;
  private String shownStep = "";
  private long shownDone;
  private long shownAt;
  private boolean isLineOpen;

  public ProgressBar(PrintStream out, boolean terminal) {
    this(out, terminal, System::nanoTime);
  }

  ProgressBar(PrintStream out, boolean terminal, LongSupplier nanoTime) {
    this.out = out;
    this.terminal = terminal;
    this.nanoTime = nanoTime;
  }

  /** Creates a progress bar on standard error, so that scripts can parse the results on standard output. */
  public static ProgressBar onStandardError() {
    return new ProgressBar(System.err, hasTerminal() && System.getenv("TERM") != null);
  }

  /** Shows a step's progress. Updates of the same step are rate-limited, so callers can call this as often as they like. */
  public synchronized void show(String what, long done, long total) {
    long now = nanoTime.getAsLong();
    boolean isNewStep = !what.equals(shownStep);
    if (!isNewStep && now - shownAt < pauseBefore(done)) {
      return;
    }
    shownStep = what;
    shownDone = done;
    shownAt = now;
    if (terminal) {
      int filled = total == 0 ? WIDTH : (int) (WIDTH * done / total);
      String bar = "#".repeat(filled) + ".".repeat(WIDTH - filled);
      out.print(
          (isNewStep && isLineOpen ? "\n" : "")
              + "\r"
              + bar
              + " "
              + UntrustedText.escape(what)
              + " "
              + done
              + "/"
              + total);
      out.flush();
      isLineOpen = true;
    } else {
      out.println(UntrustedText.escape(what) + ": " + done + " of " + total);
    }
  }

  /** Returns how long after the last update this progress may be shown. */
  private long pauseBefore(long done) {
    if (terminal) {
      return TERMINAL_NANOS;
    }
    return done == shownDone ? UNCHANGED_NANOS : LINE_NANOS;
  }

  /** Prints a message on a line of its own, below the current bar. */
  public synchronized void report(String message) {
    end();
    out.println(UntrustedText.escape(message));
  }

  /** Ends the current bar's line, so that other output can follow. */
  public synchronized void end() {
    if (isLineOpen) {
      out.println();
      isLineOpen = false;
    }
    shownStep = "";
  }

  /**
   * Returns whether the process is attached to a terminal. A console alone does not prove that,
   * because JDK 22 to 24 provide one even when the output is piped.
   */
  @SuppressWarnings("SystemConsoleNull")
  public static boolean hasTerminal() {
    Console console = System.console();
    try {
      return console != null && (boolean) Console.class.getMethod("isTerminal").invoke(console);
    } catch (ReflectiveOperationException beforeJdk22) {
      return true;
    }
  }
}
