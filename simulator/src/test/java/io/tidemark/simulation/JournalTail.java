package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.cluster.journal.JournalCommand;
import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.FetchRequest;
import io.tidemark.protocol.FetchResponse;
import io.tidemark.protocol.PartitionId;
import io.tidemark.record.RecordBatch;
import io.tidemark.record.RecordBatches;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Reads the journal's first partition in its order, behind a hold, as an outbox does. It must find
 * each write after its first hold, however far the deletions are ahead (invariant 64).
 */
final class JournalTail {
  private final Simulation sim;
  final JournalPort port;

  /** −1 until its first hold is committed. */
  private long heldSince = -1;

  private long position;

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
    return port.run(0, new JournalCommand.Hold("outbox", position))
        .thenRun(() -> heldSince = heldSince < 0 ? history().end() : heldSince)
        .toCompletableFuture();
  }

  /** Returns whether it has passed all writes. */
  boolean hasReadAll() {
    return heldSince >= 0 && history().writesIn(position, Long.MAX_VALUE).isEmpty();
  }

  void read() {
    PartitionId partition = sim.journal.partition(0);
    int leader = sim.invariants.image().partition(partition).leader();
    long from = position;
    if (leader >= 0 && !hasReadAll()) {
      sim.askReplica(
          0,
          leader,
          FetchRequest.reader(partition, -1, from, 0, 1 << 20),
          response -> {
            if (response.error() == ErrorCode.NONE && from == position && !port.stopped) {
              take(RecordBatches.list(((FetchResponse) response).records()));
            }
          });
    }
  }

  private void take(List<RecordBatch> batches) {
    for (RecordBatch batch : batches) {
      Set<Long> missing =
          new TreeSet<>(history().writesIn(Math.max(position, heldSince), batch.nextOffset()));
      batch.records().forEach(it -> missing.remove(it.offset()));
      if (!missing.isEmpty()) {
        throw new Violation("64", "the outbox has missed the writes at " + missing);
      }
      position = batch.nextOffset();
    }
    hold();
  }

  private JournalHistory history() {
    return sim.journal.history(0);
  }
}
