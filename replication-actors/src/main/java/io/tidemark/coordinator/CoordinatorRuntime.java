package io.tidemark.coordinator;

import io.tidemark.coordinator.group.GroupRecord;
import io.tidemark.coordinator.group.GroupSettings;
import io.tidemark.coordinator.group.GroupsKind;
import io.tidemark.coordinator.transaction.TransactionRecord;
import io.tidemark.coordinator.transaction.TransactionsKind;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.CoordinatorRequest;
import io.tidemark.protocol.FetchResponse.CurrentLeader;
import io.tidemark.protocol.GroupRequest;
import io.tidemark.protocol.GroupResponse;
import io.tidemark.protocol.ProduceResponse;
import io.tidemark.protocol.Request;
import io.tidemark.protocol.Response;
import io.tidemark.protocol.TransactionRequest;
import io.tidemark.protocol.TransactionResponse;
import io.tidemark.protocol.WriteMarkerRequest;
import java.util.List;
import java.util.function.Consumer;

/** The group and transaction coordinators of one broker, as a pure core. */
public final class CoordinatorRuntime {
  private final CoordinatorCalls calls;
  private final CoordinatorSet<GroupRequest, GroupResponse, GroupRecord> groups;
  private final CoordinatorSet<TransactionRequest, TransactionResponse, TransactionRecord>
      transactions;

  /**
   * @param firstRequestId higher than all earlier request IDs of this process
   */
  public CoordinatorRuntime(int self, GroupSettings settings, long firstRequestId) {
    this.calls = new CoordinatorCalls(self, firstRequestId);
    this.groups = new CoordinatorSet<>(new GroupsKind(settings), calls);
    this.transactions = new CoordinatorSet<>(new TransactionsKind(settings.log()), calls);
  }

  /**
   * Sets the time of the next input.
   *
   * @param now monotonic time in nanoseconds
   * @param wallClockMs ms since the epoch
   */
  public CoordinatorRuntime at(long now, long wallClockMs) {
    calls.now = now;
    calls.wallClockMs = wallClockMs;
    return this;
  }

  /**
   * Ignores older metadata, which a restarted quorum member replays. Newer topics would look
   * deleted in it.
   */
  public List<CoordinatorRuntimeEffect> imageChanged(MetadataImage image) {
    MetadataImage before = calls.image;
    if (image.nextOffset() >= before.nextOffset()) {
      calls.image = image;
      groups.imageChanged(before);
      transactions.imageChanged(before);
      calls.failLostCalls();
    }
    return calls.takeEffects();
  }

  /**
   * Handles a request for a coordinator of this broker. A bare {@link TransactionRequest} goes to
   * its coordinator on whichever broker.
   *
   * @param answer gets exactly one answer
   */
  public List<CoordinatorRuntimeEffect> asked(Request<?> request, Consumer<Response> answer) {
    if (request instanceof GroupRequest group) {
      groups.asked(group, answer::accept);
    } else if (request instanceof CoordinatorRequest carried) {
      transactions.asked(carried.body(), answer::accept);
    } else if (request instanceof WriteMarkerRequest marker) {
      groups.asked(
          new GroupRequest.WriteMarker(marker),
          done ->
              answer.accept(new ProduceResponse(done.error(), -1, -1, CurrentLeader.UNKNOWN, "")));
    } else if (request instanceof TransactionRequest body) {
      calls.ask(body, answer::accept);
    } else {
      throw new IllegalArgumentException("no coordinator handles " + request);
    }
    return calls.takeEffects();
  }

  public List<CoordinatorRuntimeEffect> answered(long requestId, Response response) {
    calls.answered(requestId, response);
    return calls.takeEffects();
  }

  /** Call it every 50 ms, unless the core is idle. */
  public List<CoordinatorRuntimeEffect> timePassed() {
    calls.failLostCalls();
    groups.timePassed();
    transactions.timePassed();
    return calls.takeEffects();
  }

  public boolean isIdle() {
    return calls.isIdle() && groups.isIdle() && transactions.isIdle();
  }

  /** Refuses the requests that wait for this broker's coordinators. */
  public void stop() {
    groups.stop();
    transactions.stop();
  }
}
