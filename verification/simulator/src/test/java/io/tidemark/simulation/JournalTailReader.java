package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.OUTBOX_MISSES_NO_WRITE;

import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.ReaderRequest.Register;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import java.util.concurrent.CompletableFuture;

/**
 * Imitates an outbox, which publishes entities' events to a topic, by reading the first partition
 * of the simulated journal in log order. Like an outbox, it sets a compaction limit at its
 * position, so that unread events are kept.
 *
 * <p>It must see every write after its first limit, even if the entity has since deleted those
 * events, except for the writes of entities that were purged, that is, completely erased.
 */
public final class JournalTailReader {
  private final Simulation sim;
  final SimulatedJournalClient port;

  /** The end of the log when the first compaction limit was committed; −1 before that. */
  private long limitSetAtOffset = -1;

  private LogPosition position = LogPosition.START;
  private boolean isReading;

  public JournalTailReader(Simulation sim) {
    this.sim = sim;
    this.port = new SimulatedJournalClient(sim, sim.journal.nextName++, -1);
  }

  void start(SeededRandom random) {
    if (port.stopped) {
      return;
    }
    if (limitSetAtOffset >= 0) {
      read();
    } else {
      setCompactionLimit();
    }
    sim.clients.after(
        random.below(sim.faults.isHealed() ? 50 * MS : 1_500 * MS),
        "the outbox reads",
        () -> start(random));
  }

  public CompletableFuture<?> setCompactionLimit() {
    ReaderId reader = IndexKey.all(StreamId.Kind.EVENTS).readerId("outbox/simulated");
    return port.updateReader(0, new Register(reader, position.offset()))
        .thenRun(() -> limitSetAtOffset = limitSetAtOffset < 0 ? history().end() : limitSetAtOffset)
        .toCompletableFuture();
  }

  /**
   * Returns whether the reader has set its compaction limit, and its position is past all committed
   * writes.
   */
  public boolean hasReadAll() {
    return limitSetAtOffset >= 0 && history().writesIn(position.offset(), Long.MAX_VALUE).isEmpty();
  }

  public void read() {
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
          OUTBOX_MISSES_NO_WRITE, "a replica denies the position " + position);
    }
    for (long write :
        history().writesIn(Math.max(position.offset(), limitSetAtOffset), page.next().offset())) {
      boolean isFound = page.entries().stream().anyMatch(it -> it.offset() == write);
      if (isFound == history().isPurged(write, page.end().offset())) {
        throw new InvariantViolation(
            OUTBOX_MISSES_NO_WRITE,
            "the outbox has %s write at %s"
                .formatted(isFound ? "got the purged" : "missed the", write));
      }
    }
    position = page.next();
    setCompactionLimit();
    if (page.isCut()) {
      read();
    }
  }

  private JournalHistory history() {
    return sim.journal.history(0);
  }
}
