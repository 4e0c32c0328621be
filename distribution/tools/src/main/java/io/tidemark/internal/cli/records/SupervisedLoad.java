package io.tidemark.internal.cli.records;

import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.cli.console.StandardStream;
import io.tidemark.internal.text.EscapingPrinter;
import java.time.Duration;

/**
 * Runs a {@link LineLoader}, shows its progress on a terminal, and prints the summary.
 *
 * <p>Invariant: the summary is printed exactly once, and no line is sent after it, also if Ctrl-C
 * or SIGTERM ends the process.
 */
final class SupervisedLoad {
  private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(250);

  /** How long the lines that were already sent can delay the exit after Ctrl-C. */
  private static final Duration INTERRUPT_TIMEOUT = Duration.ofSeconds(5);

  private final LineLoader loader;
  private final LineLedger ledger;
  private final String topic;
  private final long inputBytes;
  private final boolean showsProgress;
  private final ProgressBar progress = new ProgressBar(System.err, /* isTerminal= */ true);
  private boolean isReported;

  /**
   * Prepares the load.
   *
   * @param inputBytes the size of the input, or 0 if it is not a regular file
   */
  SupervisedLoad(LineLoader loader, String topic, long inputBytes) {
    this.loader = loader;
    this.ledger = loader.ledger();
    this.topic = topic;
    this.inputBytes = inputBytes;
    // The progress would overwrite what somebody types.
    boolean isTyped = inputBytes == 0 && StandardStream.INPUT.isTerminal();
    this.showsProgress = StandardStream.ERROR.isTerminal() && !isTyped;
  }

  /** Loads the input, and returns the exit code. */
  int run() throws InterruptedException {
    Runtime.getRuntime().addShutdownHook(new Thread(this::interrupt, "produce-summary"));
    Thread.ofPlatform().name("produce-input").daemon().start(loader);
    while (!ledger.awaitClosed(PROGRESS_INTERVAL)) {
      showProgress();
    }
    // The producer's delivery timeout ends this wait.
    while (!ledger.awaitResults(PROGRESS_INTERVAL)) {
      showProgress();
    }
    report();
    return ledger.isAllStored() ? 0 : 1;
  }

  private void interrupt() {
    ledger.close();
    try {
      ledger.awaitResults(INTERRUPT_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    report();
  }

  private synchronized void showProgress() {
    if (!showsProgress || isReported) {
      return;
    }
    if (inputBytes == 0) {
      progress.showCount("records stored", ledger.storedRecords());
    } else {
      // The file may grow while it is read.
      long bytesRead = Math.min(loader.lines().bytesRead(), inputBytes);
      progress.show("KiB read", bytesRead >> 10, inputBytes >> 10);
    }
  }

  private synchronized void report() {
    if (isReported) {
      return;
    }
    isReported = true;
    progress.endLine();
    String failure = ledger.failure();
    if (failure != null) {
      EscapingPrinter.err().println("tidemark produce: " + failure);
    }
    ledger.summarize(topic).forEach(EscapingPrinter.err()::println);
  }
}
