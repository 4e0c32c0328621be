package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.GroupSimulation.MS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.record.TransactionMarker;
import java.util.HashMap;
import java.util.Map;

/** A transaction coordinator that never fails. Each transaction has a producer of its own. */
final class SimulatedTransactions {
  private static final long TIMEOUT_NANOS = 3_000 * MS;
  private static final long RETRY_NANOS = 300 * MS;

  /** One transaction, which is open until its result is decided. */
  final class Transaction {
    final TransactionalProducer producer;
    private final Runnable ended;
    private boolean isMarked;

    private Transaction(long id, Runnable ended) {
      this.producer = new TransactionalProducer("t" + id, id, (short) 0, false);
      this.ended = ended;
    }

    /** Returns whether it was still open. */
    boolean end(boolean commit) {
      boolean wasOpen = open.remove(producer.transactionalId()) != null;
      if (wasOpen) {
        sim.count(commit ? "transaction-committed" : "transaction-aborted");
        writeMarker(new TransactionMarker(producer.producerId(), (short) 1, commit, 0));
      }
      return wasOpen;
    }

    private void writeMarker(TransactionMarker marker) {
      if (isMarked) {
        return;
      }
      sim.sendRequest(
          sim.leader,
          new GroupRequest.WriteMarker(new WriteMarkerRequest(GroupSimulation.LOG, marker, false)),
          response -> {
            if (response.error() == ErrorCode.NONE && !isMarked) {
              isMarked = true;
              ended.run();
            }
          });
      sim.after(RETRY_NANOS, () -> writeMarker(marker));
    }
  }

  private final GroupSimulation sim;
  private final Map<String, Transaction> open = new HashMap<>();
  private long nextId;

  SimulatedTransactions(GroupSimulation sim) {
    this.sim = sim;
  }

  /**
   * @param ended runs when the group's coordinator has the marker
   */
  Transaction begin(Runnable ended) {
    Transaction transaction = new Transaction(nextId++, ended);
    open.put(transaction.producer.transactionalId(), transaction);
    sim.after(TIMEOUT_NANOS, () -> transaction.end(false));
    return transaction;
  }

  /** The group's coordinator asks to join a transaction. */
  Response handleRequest(Request<?> request) {
    Transaction transaction = open.get(((TransactionRequest) request).transactionalId());
    return transaction == null
        ? new TransactionResponse.Failed(ErrorCode.PRODUCER_FENCED, "the transaction has ended")
        : new TransactionResponse.Accepted(
            ErrorCode.NONE, transaction.producer.producerId(), (short) 0, 0, 0, false);
  }
}
