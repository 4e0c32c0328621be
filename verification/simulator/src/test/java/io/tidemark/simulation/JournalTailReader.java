package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.JOURNAL_QUERY_MATCHES_LOG;

import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;

/**
 * Imitates a live query such as {@code eventsBySlices}, by reading the first partition of the
 * simulated journal in log order.
 *
 * <p>It must see every write whose events the entity has not deleted, and no write of an entity
 * that was purged, that is, completely erased.
 */
final class JournalTailReader {
  private final Simulation sim;
  final SimulatedJournalClient port;

  private LogPosition position = LogPosition.START;
  private boolean isReading;

  JournalTailReader(Simulation sim) {
    this.sim = sim;
    this.port = new SimulatedJournalClient(sim, sim.journal.nextName++, -1);
  }

  void start(SeededRandom random) {
    if (port.stopped) {
      return;
    }
    read();
    sim.clients.after(
        random.below(sim.faults.isHealed() ? 50 * MS : 1_500 * MS),
        "the query reads",
        () -> start(random));
  }

  /** Returns whether the reader's position is past all committed writes. */
  boolean hasReadAll() {
    return history().writesIn(position.offset(), Long.MAX_VALUE).isEmpty();
  }

  private void read() {
    if (!isReading && !hasReadAll()) {
      isReading = true;
      ScanRequest scan =
          new ScanRequest(
              ScanFilter.of(IndexKey.all(StreamId.Kind.EVENTS)), position, Long.MAX_VALUE, 1 << 20);
      port.scan(OperationKind.READ, 0, scan)
          .whenComplete(
              (page, failure) -> {
                isReading = false;
                if (page != null && !port.stopped) {
                  sim.journal.check(() -> handlePage(page));
                }
              });
    }
  }

  private void handlePage(ScanPage page) {
    if (page.diverges()) {
      throw new InvariantViolation(
          JOURNAL_QUERY_MATCHES_LOG, "a replica denies the position " + position);
    }
    for (long write : history().writesIn(position.offset(), page.next().offset())) {
      boolean isFound = page.entries().stream().anyMatch(it -> it.offset() == write);
      boolean isPurged = history().isPurged(write, page.end().offset());
      // Compaction may have removed a write as soon as its events were deleted.
      if (isFound ? isPurged : !history().isDeleted(write)) {
        throw new InvariantViolation(
            JOURNAL_QUERY_MATCHES_LOG,
            "the query has %s write at %s"
                .formatted(isFound ? "got the purged" : "missed the", write));
      }
    }
    position = page.next();
    if (page.isCut()) {
      read();
    }
  }

  private JournalHistory history() {
    return sim.journal.history(0);
  }
}
