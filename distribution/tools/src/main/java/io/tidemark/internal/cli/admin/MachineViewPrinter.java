package io.tidemark.internal.cli.admin;

import io.tidemark.internal.text.EscapingPrinter;
import io.tidemark.machines.internal.core.ParkedWorkPage;
import io.tidemark.machines.internal.core.model.MachineView;
import java.time.Instant;

/**
 * Prints the text output of {@code tidemark machine}: a state machine's state, its pending or
 * failed timers, messages and external calls, and its recent history.
 */
final class MachineViewPrinter {
  private MachineViewPrinter() {}

  /**
   * Prints one line for a failed timer, message or external call, with its key and its last
   * failure.
   */
  static void printParked(ParkedWorkPage.Item item) {
    MachineView.Work work = item.work();
    String sender =
        work.otherId().isEmpty()
            ? ""
            : " from" + formatOtherMachine(work.otherType(), work.otherId());
    print(
        "%s  %s  %s%s  attempt %s: %s"
            .formatted(
                item.machineId(),
                work.key(),
                work.type(),
                sender,
                work.progress().attempts(),
                work.progress().reason()));
  }

  static void printMachine(MachineView view) {
    print(
        view.problem().isEmpty()
            ? "State: " + (view.stateType() + " " + view.state()).strip()
            : "The state is not shown: " + view.problem());
    print("");
    print("Waiting for:" + (view.work().isEmpty() && !view.hasMoreWork() ? " nothing" : ""));
    view.work().forEach(MachineViewPrinter::printWork);
    if (view.hasMoreWork()) {
      print("  There may be more.");
    }
    print("");
    print("Timeline, newest first:" + (view.timeline().entries().isEmpty() ? " empty" : ""));
    for (MachineView.Entry entry : view.timeline().entries()) {
      print(
          "  %-24s  %s %s%s: %s %s"
              .formatted(
                  Instant.ofEpochMilli(entry.timeMs()),
                  entry.kind(),
                  entry.action(),
                  formatOtherMachine(entry.otherType(), entry.otherId()),
                  entry.type(),
                  entry.value()));
    }
    if (view.timeline().hasGaps()) {
      print(
          "  Parts of the log were skipped, so work that started or ended without an event may be missing.");
    }
  }

  private static void printWork(MachineView.Work work) {
    MachineView.Progress progress = work.progress();
    print(
        "  %s%s: %s %s"
            .formatted(
                work.name(),
                formatOtherMachine(work.otherType(), work.otherId()),
                work.type(),
                work.value()));
    String keySuffix = work.key().isEmpty() ? "" : ", key '%s'".formatted(work.key());
    String status =
        progress.attempts() == 0
            ? "pending"
            : "PARKED after attempt " + progress.attempts() + keySuffix;
    print(
        "    "
            + status
            + formatTime(", stored ", progress.sinceMs())
            + formatTime(", runs ", progress.dueMs()));
    progress.reason().lines().forEach(line -> print("    " + line));
    progress.trace().lines().forEach(line -> print("      " + line));
  }

  /** Formats the sender or receiver of a message, or returns an empty string if there is none. */
  private static String formatOtherMachine(String type, String id) {
    return id.isEmpty() ? "" : " %s '%s'".formatted(type, id);
  }

  /** Formats a timestamp after a label, or returns an empty string if the timestamp is negative. */
  private static String formatTime(String label, long timestampMs) {
    return timestampMs < 0 ? "" : label + Instant.ofEpochMilli(timestampMs);
  }

  /**
   * Prints with escaping, because IDs, values and reasons may contain terminal control characters.
   */
  private static void print(String line) {
    EscapingPrinter.out().println(line);
  }
}
