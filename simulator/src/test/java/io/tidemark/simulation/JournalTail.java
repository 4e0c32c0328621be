package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.cluster.journal.JournalCommand;
import io.tidemark.cluster.journal.LogPosition;
import io.tidemark.cluster.journal.Scan;
import io.tidemark.cluster.journal.ScanFilter;
import io.tidemark.cluster.journal.ScanPage;
import io.tidemark.cluster.journal.StreamId;
import io.tidemark.cluster.journal.Term;
import io.tidemark.protocol.SessionRequest;
import java.util.concurrent.CompletableFuture;

/**
 * Reads the journal's first partition in its order, behind a hold, as an outbox does. It must find
 * each write after its first hold, however far the deletions are ahead, but no purged one
 * (invariant 64).
 */
final class JournalTail {
  private final Simulation sim;
  final JournalPort port;

  /** −1 until its first hold is committed. */
  private long heldSince = -1;

  private LogPosition position = LogPosition.START;
  private boolean reads;

  JournalTail(Simulation sim) {
    this.sim = sim;
    this.port = new JournalPort(sim, sim.journal.nextName++, -1);
  }

  void start(SeededRandom random) {
    if (port.stopped) {
      return;
    }
    if (heldSince >= 0) {
      read();
    } else {
      hold();
    }
    sim.clients.after(
        random.below(sim.faults.isHealed() ? 50 * MS : 1_500 * MS),
        "the outbox reads",
        () -> start(random));
  }

  CompletableFuture<?> hold() {
    return port.run(0, new JournalCommand.Hold("outbox", position.offset()))
        .thenRun(() -> heldSince = heldSince < 0 ? history().end() : heldSince)
        .toCompletableFuture();
  }

  /** Returns whether it has passed all writes. */
  boolean hasReadAll() {
    return heldSince >= 0 && history().writesIn(position.offset(), Long.MAX_VALUE).isEmpty();
  }

  void read() {
    if (!reads && !hasReadAll()) {
      reads = true;
      Scan scan =
          new Scan(
              ScanFilter.of(Term.all(StreamId.Kind.EVENTS)), position, Long.MAX_VALUE, 1 << 20);
      port.scan(SessionRequest.Kind.READ, 0, scan)
          .whenComplete(
              (page, failure) -> {
                reads = false;
                if (page != null && !port.stopped) {
                  sim.journal.check(() -> take(page));
                }
              });
    }
  }

  private void take(ScanPage page) {
    if (page.diverges()) {
      throw new Violation("64", "a replica denies the position " + position);
    }
    for (long write :
        history().writesIn(Math.max(position.offset(), heldSince), page.next().offset())) {
      boolean isFound = page.entries().stream().anyMatch(it -> it.offset() == write);
      if (isFound == history().isPurged(write, page.end().offset())) {
        throw new Violation(
            "64",
            "the outbox has %s write at %s"
                .formatted(isFound ? "got the purged" : "missed the", write));
      }
    }
    position = page.next();
    hold();
    if (page.isCut()) {
      read();
    }
  }

  private JournalHistory history() {
    return sim.journal.history(0);
  }
}
