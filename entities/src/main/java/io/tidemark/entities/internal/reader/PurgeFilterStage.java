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
import io.tidemark.client.internal.FailureCauses;
import io.tidemark.common.JournalException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Drops the elements that were purged after they were read. Unlike Akka's {@code mapAsync} and
 * {@code filter}, it decides only on demand. No stage with a buffer may follow it.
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
    private final AsyncCallback<CompletableFuture<Boolean>> answered =
        createAsyncCallback(this::decide);

    /** Null unless its check runs. */
    private T element;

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
              check();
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
      check();
    }

    private void check() {
      CompletableFuture<Boolean> answer = isPurged.apply(element).toCompletableFuture();
      if (answer.isDone()) {
        decide(answer);
      } else {
        answer.whenComplete((value, failure) -> answered.invoke(answer));
      }
    }

    private void decide(CompletableFuture<Boolean> answer) {
      try {
        if (answer.join()) {
          tryPull(in);
        } else {
          push(out, element);
        }
        element = null;
        if (isClosed(in)) {
          completeStage();
        }
      } catch (CompletionException e) {
        if (FailureCauses.cause(e) instanceof JournalException it && it.error().isRetriable()) {
          scheduleOnce("retry", PartitionCursors.RETRY);
        } else {
          failStage(FailureCauses.cause(e));
        }
      }
    }
  }
}
