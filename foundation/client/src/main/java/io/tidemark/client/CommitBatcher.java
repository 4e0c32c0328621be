package io.tidemark.client;

import akka.stream.Attributes;
import akka.stream.FlowShape;
import akka.stream.Inlet;
import akka.stream.Outlet;
import akka.stream.stage.AbstractInOutHandler;
import akka.stream.stage.GraphStage;
import akka.stream.stage.GraphStageLogic;
import akka.stream.stage.TimerGraphStageLogic;
import java.time.Duration;

/**
 * The stream stage that groups a consumer's processed offsets into batches for {@link Committer},
 * because committing each offset would be too expensive. If the offset of a consumed record does
 * not arrive in its turn, this stage fails the stream, since committing a later offset would skip
 * that record. {@link CommitterSettings#withGapsAllowed} disables this check.
 *
 * <p>A batch is due after {@code max-batch} offsets or {@code max-interval}. It keeps growing while
 * it waits for the previous commit and for a pause of 20 ms between commits.
 *
 * <p>Invariant: a batch never exceeds {@link #MAX_GROWTH_FACTOR} times {@code max-batch} offsets. A
 * batch of that size skips the pause, so the pause does not limit throughput.
 */
final class CommitBatcher extends GraphStage<FlowShape<CommittableOffset, CommittableOffsetBatch>> {
  private static final int MAX_GROWTH_FACTOR = 100;

  /**
   * The pause between commits. One commit costs the brokers as much as serving thousands of
   * records.
   */
  private static final Duration PAUSE_BETWEEN_COMMITS = Duration.ofMillis(20);

  private enum Timer {
    INTERVAL,
    PAUSE
  }

  private final Inlet<CommittableOffset> in = Inlet.create("CommitBatcher.in");
  private final Outlet<CommittableOffsetBatch> out = Outlet.create("CommitBatcher.out");

  /** The number of offsets at which a batch is committed at the next opportunity. */
  private final int dueSize;

  /** The number of offsets at which a batch stops growing, and the stage applies backpressure. */
  private final int fullSize;

  private final Duration interval;
  private final boolean allowsGaps;

  CommitBatcher(CommitterSettings settings) {
    this.dueSize = settings.validated().maxBatch();
    this.fullSize = MAX_GROWTH_FACTOR * dueSize;
    this.interval = settings.validated().maxInterval();
    this.allowsGaps = settings.allowsGaps();
  }

  @Override
  public FlowShape<CommittableOffset, CommittableOffsetBatch> shape() {
    return FlowShape.of(in, out);
  }

  @Override
  public GraphStageLogic createLogic(Attributes attributes) {
    return new Logic();
  }

  private static IllegalStateException offsetGapException(CommittableOffset offset) {
    return new IllegalStateException(
        "%s has reached the Committer without the offset before it, so its commit could skip a record. Pass on each offset in order: use mapAsync, not mapAsyncUnordered. If the stream keeps the order and drops messages on purpose, use CommitterSettings.withGapsAllowed"
            .formatted(offset));
  }

  private final class Logic extends TimerGraphStageLogic {
    private CommittableOffsetBatch.Builder batch = new CommittableOffsetBatch.Builder();
    private boolean isDue;
    private final CommitterRegistration registration = new CommitterRegistration();

    Logic() {
      super(CommitBatcher.this.shape());
      setHandlers(
          in,
          out,
          new AbstractInOutHandler() {
            @Override
            public void onPush() {
              CommittableOffset offset = grab(in);
              if (allowsGaps || !offset.followsGap()) {
                add(offset);
              } else {
                onUpstreamFailure(offsetGapException(offset));
              }
            }

            @Override
            public void onPull() {
              pushIfDue();
            }

            @Override
            public void onUpstreamFinish() {
              if (batch.size() > 0) {
                emit(out, batch.build());
              }
              isDue = false;
              cancelTimer(Timer.INTERVAL);
              complete(out);
            }

            // Commits the open batch, whose records are already processed. Otherwise, a stream that
            // always fails at the same record could process them again after each restart.
            @Override
            public void onUpstreamFailure(Throwable failure) {
              batch.build().commit();
              failStage(failure);
            }

            @Override
            public void onDownstreamFinish(Throwable cause) {
              batch.build().commit();
              cancelStage(cause);
            }
          });
    }

    @Override
    public void preStart() {
      pull(in);
    }

    @Override
    public void postStop() {
      registration.deregister();
    }

    private void add(CommittableOffset offset) {
      offset.warnIfAlreadyCovered();
      registration.registerConsumerOf(offset);
      offset.markProcessed();
      batch.add(offset);
      int size = batch.size();
      if (size == 1) {
        scheduleOnce(Timer.INTERVAL, interval);
      }
      if (size < fullSize) {
        pull(in);
      }
      if (size == dueSize || size == fullSize) {
        isDue = true;
        pushIfDue();
      }
    }

    @Override
    public void onTimer(Object timer) {
      isDue |= timer == Timer.INTERVAL;
      pushIfDue();
    }

    private void pushIfDue() {
      boolean isFull = batch.size() == fullSize;
      boolean isPaused = isTimerActive(Timer.PAUSE) && !isFull;
      if (!isDue || !isAvailable(out) || isPaused) {
        return;
      }
      push(out, batch.build());
      batch = new CommittableOffsetBatch.Builder();
      isDue = false;
      cancelTimer(Timer.INTERVAL);
      scheduleOnce(Timer.PAUSE, PAUSE_BETWEEN_COMMITS);
      if (isFull) {
        pull(in);
      }
    }
  }
}
