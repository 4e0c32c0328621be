package io.tidemark.entities.internal.reader;

import akka.stream.Attributes;
import akka.stream.FlowShape;
import akka.stream.Inlet;
import akka.stream.Outlet;
import akka.stream.stage.AbstractInOutHandler;
import akka.stream.stage.AsyncCallback;
import akka.stream.stage.GraphStage;
import akka.stream.stage.GraphStageLogic;
import akka.stream.stage.TimerGraphStageLogic;
import io.tidemark.common.JournalException;
import io.tidemark.internal.dispatch.FailureCauses;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The stream stage that keeps a persistence query from emitting data of an entity that was purged
 * (completely erased) after the data had been read.
 *
 * <p>The check must happen at the last moment. Akka's {@code mapAsync} and {@code filter} fetch
 * ahead, so an element that has passed them could wait for a slow consumer and be emitted after the
 * purge. This stage checks an element only when there is demand for it. For the same reason, no
 * stage with a buffer may follow it.
 */
public final class PurgeFilterStage<T> extends GraphStage<FlowShape<T, T>> {
  private final Inlet<T> in = Inlet.create("read");
  private final Outlet<T> out = Outlet.create("unpurged");
  private final FlowShape<T, T> shape = FlowShape.of(in, out);
  private final Function<T, CompletionStage<Boolean>> isPurged;

  public PurgeFilterStage(Function<T, CompletionStage<Boolean>> isPurged) {
    this.isPurged = isPurged;
  }

  @Override
  public FlowShape<T, T> shape() {
    return shape;
  }

  @Override
  public GraphStageLogic createLogic(Attributes inherited) {
    return new Logic();
  }

  private final class Logic extends TimerGraphStageLogic {
    private final AsyncCallback<CompletableFuture<Boolean>> checkCompleted =
        createAsyncCallback(this::handleCheckResult);

    /** The element that is being checked, or null. */
    private @Nullable T element;

    Logic() {
      super(shape);
      setHandlers(
          in,
          out,
          new AbstractInOutHandler() {
            @Override
            public void onPull() {
              pull(in);
            }

            @Override
            public void onPush() {
              element = grab(in);
              checkForPurge();
            }

            @Override
            public void onUpstreamFinish() {
              if (element == null) {
                completeStage();
              }
            }
          });
    }

    @Override
    public void onTimer(Object key) {
      checkForPurge();
    }

    private T pendingElement() {
      if (element == null) {
        throw new IllegalStateException("an element is kept until its purge check has finished");
      }
      return element;
    }

    private void checkForPurge() {
      CompletableFuture<Boolean> checkResult =
          isPurged.apply(pendingElement()).toCompletableFuture();
      if (checkResult.isDone()) {
        handleCheckResult(checkResult);
      } else {
        checkResult.whenComplete((value, failure) -> checkCompleted.invoke(checkResult));
      }
    }

    /**
     * Emits the pending element, or drops it if its entity was purged. A check that has failed with
     * a retriable error is repeated later.
     */
    private void handleCheckResult(CompletableFuture<Boolean> checkResult) {
      try {
        if (checkResult.join()) {
          tryPull(in);
        } else {
          push(out, pendingElement());
        }
        element = null;
        if (isClosed(in)) {
          completeStage();
        }
      } catch (CompletionException e) {
        if (FailureCauses.unwrap(e) instanceof JournalException it && it.error().isRetriable()) {
          scheduleOnce("retry", PartitionCursors.RETRY_BACKOFF);
        } else {
          failStage(FailureCauses.unwrap(e));
        }
      }
    }
  }
}
