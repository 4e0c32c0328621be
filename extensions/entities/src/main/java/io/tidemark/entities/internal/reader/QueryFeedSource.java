package io.tidemark.entities.internal.reader;

import akka.stream.Attributes;
import akka.stream.Outlet;
import akka.stream.SourceShape;
import akka.stream.stage.AbstractOutHandler;
import akka.stream.stage.AsyncCallback;
import akka.stream.stage.GraphStage;
import akka.stream.stage.GraphStageLogic;
import io.tidemark.internal.dispatch.FailureCauses;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The Akka Streams source of one persistence query. It takes journal records from the buffers that
 * {@link QueryFeedCore} fills for all queries on this node, and converts the records into stream
 * elements such as event envelopes.
 *
 * <p>It takes a record only when there is demand. Until then, records stay in the shared buffers,
 * where they count towards the memory limit and can be discarded if their entity is erased. {@code
 * QueryFeedCore} is not thread-safe, so every access holds a lock.
 */
final class QueryFeedSource<T> extends GraphStage<SourceShape<T>> {
  private final Outlet<T> out = Outlet.create("journal");
  private final SourceShape<T> shape = SourceShape.of(out);
  private final Object lock;
  private final Function<Runnable, QueryFeedCore.Feed> openFeed;
  private final Supplier<Function<ScanResult, CompletionStage<T>>> converterFactory;

  /**
   * Creates a source that opens a new feed for each materialization.
   *
   * @param converterFactory creates a converter for each materialization. A separate {@code
   *     mapAsync} would buffer a record where a purge could not discard it
   */
  QueryFeedSource(
      Object lock,
      Function<Runnable, QueryFeedCore.Feed> openFeed,
      Supplier<Function<ScanResult, CompletionStage<T>>> converterFactory) {
    this.lock = lock;
    this.openFeed = openFeed;
    this.converterFactory = converterFactory;
  }

  @Override
  public SourceShape<T> shape() {
    return shape;
  }

  @Override
  public GraphStageLogic createLogic(Attributes inherited) {
    return new Logic();
  }

  private final class Logic extends GraphStageLogic {
    private final Function<ScanResult, CompletionStage<T>> convert = converterFactory.get();
    private final AsyncCallback<Runnable> runInStage = createAsyncCallback(Runnable::run);

    /** The query's feed, or null until the stage has started. */
    private QueryFeedCore.@Nullable Feed feed;

    Logic() {
      super(shape);
      setHandler(
          out,
          new AbstractOutHandler() {
            @Override
            public void onPull() {
              poll();
            }
          });
    }

    @Override
    public void preStart() {
      synchronized (lock) {
        feed = openFeed.apply(() -> runInStage.invoke(this::poll));
      }
    }

    /**
     * Takes the next record and emits its conversion, or ends the stream if the feed has failed or
     * ended. If no record is available yet, the feed calls this method again later.
     */
    private void poll() {
      ScanResult scanResult;
      synchronized (lock) {
        if (feed == null) {
          throw new IllegalStateException("the feed is opened before the first pull");
        }
        scanResult = feed.poll();
        if (scanResult == null) {
          Throwable feedFailure = feed.failure();
          if (feedFailure != null) {
            failStage(feedFailure);
          } else if (feed.hasEnded()) {
            completeStage();
          }
          return;
        }
      }
      CompletableFuture<T> result = convert.apply(scanResult).toCompletableFuture();
      if (result.isDone()) {
        emit(result);
      } else {
        result.whenComplete((value, failure) -> runInStage.invoke(() -> emit(result)));
      }
    }

    private void emit(CompletableFuture<T> result) {
      try {
        push(out, result.join());
      } catch (CompletionException e) {
        failStage(FailureCauses.unwrap(e));
      }
    }

    @Override
    public void postStop() {
      synchronized (lock) {
        if (feed != null) {
          feed.close();
        }
      }
    }
  }
}
