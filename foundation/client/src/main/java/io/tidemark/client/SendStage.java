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
import io.tidemark.client.ProducerMessage.Result;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The stage behind a producer's flows and sinks. It sends each message's record, and emits the
 * results in the order of the messages. With {@code mapAsync}, each record would cost futures and a
 * message to the stream's actor, whereas one message wakes this stage for a whole batch.
 *
 * <p>Invariant: at most {@code parallelism} messages are in the stage, and only the newest may be
 * waiting for room in the producer's buffer. A failure goes to the supervision strategy at once,
 * even if earlier records have no result yet.
 *
 * @param <P> type of the value that is passed through
 */
final class SendStage<K, V, P>
    extends GraphStage<FlowShape<ProducerMessage<K, V, P>, Result<K, V, P>>> {

  /**
   * The producer that one run of the stream uses.
   *
   * @param onStop runs when the stream has ended in any way, and must not block
   */
  record Lease<K, V>(RecordSender<K, V> sender, Runnable onStop) {}

  private final Inlet<ProducerMessage<K, V, P>> in = Inlet.create("SendStage.in");
  private final Outlet<Result<K, V, P>> out = Outlet.create("SendStage.out");
  private final FlowShape<ProducerMessage<K, V, P>, Result<K, V, P>> shape = FlowShape.of(in, out);
  private final int parallelism;
  private final Supplier<Lease<K, V>> leases;

  SendStage(int parallelism, Supplier<Lease<K, V>> leases) {
    this.parallelism = parallelism;
    this.leases = leases;
  }

  @Override
  public FlowShape<ProducerMessage<K, V, P>, Result<K, V, P>> shape() {
    return shape;
  }

  @Override
  public GraphStageLogic createLogic(Attributes attributes) {
    return new Logic(attributes);
  }

  private final class Logic extends GraphStageLogic {
    /** A message whose result has not been emitted yet. */
    private final class Pending implements AcknowledgementListener {
      final ProducerMessage<K, V, P> message;
      volatile @Nullable RecordMetadata metadata;

      /** Whether the record has failed, and the supervision strategy has resumed the stream. */
      boolean isDropped;

      Pending(ProducerMessage<K, V, P> message) {
        this.message = message;
      }

      @Override
      public void handleResult(@Nullable RecordMetadata written, @Nullable Throwable failure) {
        if (failure != null) {
          inStage.invoke(() -> handleFailure(this, failure));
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

    /** Null until the first message arrives. */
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
              send(new Pending(grab(in)));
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

    private void send(Pending next) {
      if (lease == null) {
        lease = leases.get();
      }
      pending.add(next);
      CompletableFuture<Done> queued =
          lease.sender().sendWhenBufferHasRoom(next.message.record(), next, null);
      if (queued.isDone()) {
        handleQueued(next, queued);
      } else {
        awaitsBufferRoom = true;
        queued.whenComplete((_, _) -> inStage.invoke(() -> handleQueued(next, queued)));
      }
    }

    /** Continues after the producer has accepted or rejected the newest record. */
    private void handleQueued(Pending newest, CompletableFuture<Done> queued) {
      awaitsBufferRoom = false;
      if (queued.isCompletedExceptionally()) {
        handleFailure(newest, queued.exceptionNow());
      } else {
        advance();
      }
    }

    private void handleFailure(Pending failed, Throwable failure) {
      if (StageSupervision.resumes(attributes, failure)) {
        failed.isDropped = true;
        advance();
      } else {
        failStage(failure);
      }
    }

    private void handleWakeUp() {
      // Reset first, so that a result that this pass misses sends another wake-up.
      isWakeUpOnItsWay.set(false);
      advance();
    }

    /** Emits the oldest result if possible, and then completes or requests the next message. */
    private void advance() {
      removeDropped();
      Pending oldest = pending.peek();
      RecordMetadata metadata = oldest == null ? null : oldest.metadata;
      if (metadata != null && isAvailable(out)) {
        push(out, new Result<>(metadata, pending.remove().message));
        removeDropped();
      }
      if (isClosed(in)) {
        if (pending.isEmpty()) {
          completeStage();
        }
      } else if (!awaitsBufferRoom && pending.size() < parallelism && !hasBeenPulled(in)) {
        pull(in);
      }
    }

    private void removeDropped() {
      while (!pending.isEmpty() && pending.peek().isDropped) {
        pending.remove();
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
