package io.tidemark.internal.cli.console;

import io.tidemark.internal.text.UntrustedText;
import java.io.Console;
import java.io.PrintStream;
import java.util.function.LongSupplier;

/** Shows how far something is: a bar on a terminal, elsewhere a line now and then. */
public final class ProgressBar {
  private static final int WIDTH = 30;
  private static final long TERMINAL_NANOS = 100_000_000L;
  private static final long LINE_NANOS = 2_000_000_000L;

  /** Where nothing happens, a line says less often that the program is alive. */
  private static final long UNCHANGED_NANOS = 20_000_000_000L;

  private final PrintStream out;
  private final boolean terminal;
  private final LongSupplier nanoTime;
  private String shown = "";
  private long shownDone;
  private long shownAt;
  private boolean open;

  public ProgressBar(PrintStream out, boolean terminal) {
    this(out, terminal, System::nanoTime);
  }

  ProgressBar(PrintStream out, boolean terminal, LongSupplier nanoTime) {
    this.out = out;
    this.terminal = terminal;
    this.nanoTime = nanoTime;
  }

  /** Standard error: what a program wants to read is on standard output. */
  public static ProgressBar onStandardError() {
    return new ProgressBar(System.err, hasTerminal() && System.getenv("TERM") != null);
  }

  public synchronized void show(String what, long done, long all) {
    long now = nanoTime.getAsLong();
    boolean news = !what.equals(shown);
    if (!news && now - shownAt < pauseBefore(done)) {
      return;
    }
    shown = what;
    shownDone = done;
    shownAt = now;
    if (terminal) {
      int filled = all == 0 ? WIDTH : (int) (WIDTH * done / all);
      String bar = "#".repeat(filled) + ".".repeat(WIDTH - filled);
      out.print(
          (news && open ? "\n" : "")
              + "\r"
              + bar
              + " "
              + UntrustedText.escape(what)
              + " "
              + done
              + "/"
              + all);
      out.flush();
      open = true;
    } else {
      out.println(UntrustedText.escape(what) + ": " + done + " of " + all);
    }
  }

  private long pauseBefore(long done) {
    if (terminal) {
      return TERMINAL_NANOS;
    }
    return done == shownDone ? UNCHANGED_NANOS : LINE_NANOS;
  }

  public synchronized void report(String message) {
    end();
    out.println(UntrustedText.escape(message));
  }

  public synchronized void end() {
    if (open) {
      out.println();
      open = false;
    }
    shown = "";
  }

  /** Whether a person watches. From JDK 22 to 24, there is a console even when output is piped. */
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
