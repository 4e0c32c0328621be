package io.tidemark.client;

import akka.Done;
import akka.stream.Attributes;
import akka.stream.FlowShape;
import akka.stream.Inlet;
import akka.stream.Outlet;
import akka.stream.stage.AbstractInOutHandler;
import akka.stream.stage.AsyncCallback;
import akka.stream.stage.GraphStage;
import akka.stream.stage.GraphStageLogic;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The stage behind a producer's flows and sinks. It sends each message's records, and emits the
 * results in the order of the messages. With {@code mapAsync}, each record would cost futures and a
 * message to the stream's actor, whereas one message wakes this stage for a whole batch.
 *
 * <p>Invariants: a result is emitted only after all records of its message are acknowledged, and
 * all earlier messages are emitted or dropped. At most {@code parallelism} records are pending,
 * where a message without records counts as one, and only the newest may be waiting for room in the
 * producer's buffer. A failure goes to the supervision strategy at once, even if earlier records
 * have no result yet.
 *
 * @param <I> type of the messages
 * @param <O> type of the results
 */
final class SendStage<K, V, I, O> extends GraphStage<FlowShape<I, O>> {

  /**
   * The producer that one run of the stream uses.
   *
   * @param onStop runs when the stream has ended in any way, and must not block
   */
  record Lease<K, V>(RecordSender<K, V> sender, Runnable onStop) {}

  private final Inlet<I> in = Inlet.create("SendStage.in");
  private final Outlet<O> out = Outlet.create("SendStage.out");
  private final FlowShape<I, O> shape = FlowShape.of(in, out);
  private final int parallelism;
  private final Supplier<Lease<K, V>> leases;
  private final SendElements<K, V, I, O> elements;

  SendStage(int parallelism, Supplier<Lease<K, V>> leases, SendElements<K, V, I, O> elements) {
    this.parallelism = parallelism;
    this.leases = leases;
    this.elements = elements;
  }

  @Override
  public FlowShape<I, O> shape() {
    return shape;
  }

  @Override
  public GraphStageLogic createLogic(Attributes attributes) {
    return new Logic(attributes);
  }

  private final class Logic extends GraphStageLogic {
    /** A record that was sent, or the place in the order of a message without records. */
    private final class Pending implements AcknowledgementListener {
      final I message;
      final boolean hasRecord;
      final boolean isLastOfMessage;
      volatile @Nullable RecordMetadata metadata;

      /** Whether the record has failed, and the supervision strategy has resumed the stream. */
      boolean isDropped;

      Pending(I message, boolean hasRecord, boolean isLastOfMessage) {
        this.message = message;
        this.hasRecord = hasRecord;
        this.isLastOfMessage = isLastOfMessage;
      }

      @Override
      public void handleResult(@Nullable RecordMetadata written, @Nullable Throwable failure) {
        if (failure != null) {
          runAndAdvance(() -> handleFailure(this, failure));
          return;
        }
        metadata = written;
        if (!isWakeUpOnItsWay.get() && isWakeUpOnItsWay.compareAndSet(false, true)) {
          inStage.invoke(Logic.this::handleWakeUp);
        }
      }
    }

    private final Attributes attributes;
    private final AsyncCallback<Runnable> inStage = createAsyncCallback(Runnable::run);
    private final AtomicBoolean isWakeUpOnItsWay = new AtomicBoolean();
    private final Deque<Pending> pending = new ArrayDeque<>();
    private boolean awaitsBufferRoom;

    /** The newest message, until all of its records have been sent. */
    private @Nullable I unsentMessage;

    private List<ProducerRecord<K, V>> unsentRecords = List.of();
    private int nextRecordIndex;

    /** The results of those records of the oldest message that have left {@link #pending}. */
    private final List<RecordMetadata> writtenOfOldest = new ArrayList<>();

    private boolean isOldestDropped;

    /** Null until the first record arrives. */
    private @Nullable Lease<K, V> lease;

    Logic(Attributes attributes) {
      super(SendStage.this.shape());
      this.attributes = attributes;
      setHandlers(
          in,
          out,
          new AbstractInOutHandler() {
            @Override
            public void onPush() {
              accept(grab(in));
              advance();
            }

            @Override
            public void onPull() {
              advance();
            }

            @Override
            public void onUpstreamFinish() {
              advance();
            }
          });
    }

    private void accept(I message) {
      List<ProducerRecord<K, V>> records = elements.recordsOf().apply(message);
      if (records.isEmpty()) {
        pending.add(new Pending(message, /* hasRecord= */ false, /* isLastOfMessage= */ true));
      } else {
        unsentMessage = message;
        unsentRecords = records;
        nextRecordIndex = 0;
      }
    }

    /** Sends the newest message's next record if the limits allow it, and says whether it did. */
    private boolean sendNextRecord() {
      I message = unsentMessage;
      if (message == null || !hasRoom() || isClosed(out)) {
        return false;
      }
      ProducerRecord<K, V> record = unsentRecords.get(nextRecordIndex++);
      boolean isLast = nextRecordIndex == unsentRecords.size();
      if (isLast) {
        unsentMessage = null;
        unsentRecords = List.of();
      }
      if (lease == null) {
        lease = leases.get();
      }
      Pending next = new Pending(message, /* hasRecord= */ true, isLast);
      pending.add(next);
      CompletableFuture<Done> queued = lease.sender().sendWhenBufferHasRoom(record, next, null);
      if (queued.isDone()) {
        handleQueued(next, queued);
      } else {
        awaitsBufferRoom = true;
        queued.whenComplete((_, _) -> runAndAdvance(() -> handleQueued(next, queued)));
      }
      return true;
    }

    private boolean hasRoom() {
      return !awaitsBufferRoom && pending.size() < parallelism;
    }

    /** Runs an action within the stage. Any thread may call this. */
    private void runAndAdvance(Runnable action) {
      inStage.invoke(
          () -> {
            action.run();
            advance();
          });
    }

    /** Notes that the producer has accepted or rejected the newest record. */
    private void handleQueued(Pending newest, CompletableFuture<Done> queued) {
      awaitsBufferRoom = false;
      if (queued.isCompletedExceptionally()) {
        handleFailure(newest, queued.exceptionNow());
      }
    }

    private void handleFailure(Pending failed, Throwable failure) {
      if (StageSupervision.resumes(attributes, failure)) {
        failed.isDropped = true;
      } else {
        failStage(failure);
      }
    }

    private void handleWakeUp() {
      // Reset first, so that a result that this pass misses sends another wake-up.
      isWakeUpOnItsWay.set(false);
      advance();
    }

    /** Emits and sends what it can, and then completes or requests the next message. */
    private void advance() {
      do {
        removeFinished();
      } while (sendNextRecord());
      if (unsentMessage != null) {
        return;
      }
      if (isClosed(in)) {
        if (pending.isEmpty()) {
          completeStage();
        }
      } else if (hasRoom() && !hasBeenPulled(in)) {
        pull(in);
      }
    }

    /** Removes the oldest records that have a result, and emits a message after its last record. */
    private void removeFinished() {
      for (Pending oldest = pending.peek(); oldest != null; oldest = pending.peek()) {
        RecordMetadata metadata = oldest.metadata;
        if (oldest.hasRecord && metadata == null && !oldest.isDropped) {
          return;
        }
        isOldestDropped |= oldest.isDropped;
        boolean emits = oldest.isLastOfMessage && !isOldestDropped;
        if (emits && !isAvailable(out)) {
          return;
        }
        pending.remove();
        if (metadata != null) {
          writtenOfOldest.add(metadata);
        }
        if (emits) {
          push(out, elements.resultOf().apply(oldest.message, writtenOfOldest));
        }
        if (oldest.isLastOfMessage) {
          writtenOfOldest.clear();
          isOldestDropped = false;
        }
      }
    }

    @Override
    public void postStop() {
      if (lease != null) {
        lease.onStop().run();
      }
    }
  }
}
