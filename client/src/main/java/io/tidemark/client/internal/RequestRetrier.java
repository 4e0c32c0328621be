package io.tidemark.client.internal;

import akka.actor.typed.ActorRef;
import io.tidemark.common.ErrorCode;
import io.tidemark.wire.BrokerMessage;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/** Repeats a request, also at other brokers, until it gets a final answer or the time is up. */
public final class RequestRetrier {
  private static final long PAUSE_MS = 50;

  /** Limits the time for one attempt, so that a silent broker leaves time for others. */
  private static final int LEAST_ATTEMPTS = 3;

  private static final Executor LATER =
      CompletableFuture.delayedExecutor(PAUSE_MS, TimeUnit.MILLISECONDS);

  private final ClusterNodes nodes;
  private final Duration limit;

  /**
   * @param limit for one request with all its retries
   */
  public RequestRetrier(ClusterNodes nodes, Duration limit) {
    this.nodes = nodes;
    this.limit = limit;
  }

  /**
   * Asks one broker after the other. Use it only for requests that are safe to repeat. Fails with
   * {@link NoResponseException} when no broker answers.
   *
   * @param attemptTimeout time limit for each attempt
   * @param isFinal whether an answer is final; when the time is up, the last answer is returned
   *     even if it is not
   */
  public <T> CompletionStage<T> any(
      Class<T> answer,
      Function<ActorRef<T>, BrokerMessage> question,
      Duration attemptTimeout,
      Predicate<T> isFinal) {
    long until = System.nanoTime() + limit.toNanos();
    return again(
            left -> nodes.askAny(answer, question, least(attemptTimeout, left)), isFinal, until)
        .exceptionallyCompose(
            failure -> CompletableFuture.failedFuture(withTimeoutDetails(Failures.cause(failure))));
  }

  /** For one request with all its retries. */
  public Duration limit() {
    return limit;
  }

  public static Duration least(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  private Throwable withTimeoutDetails(Throwable failure) {
    return failure instanceof NoResponseException silence
            && silence.error() == ErrorCode.REQUEST_TIMED_OUT
        ? new NoResponseException(
            ErrorCode.REQUEST_TIMED_OUT,
            "no broker answered within %s; tried %s. Check that these brokers run and can be reached, and that most controller quorum voters run"
                .formatted(limit, nodes.bootstrap()))
        : failure;
  }

  /**
   * Repeats the request until it has a final answer, or fails with something other than {@link
   * NoResponseException}.
   *
   * @param attempt receives its time limit
   */
  public <T> CompletionStage<T> retryUntilFinal(
      Function<Duration, CompletionStage<T>> attempt, Predicate<T> isFinal) {
    return again(attempt, isFinal, System.nanoTime() + limit.toNanos());
  }

  private <T> CompletionStage<T> again(
      Function<Duration, CompletionStage<T>> attempt, Predicate<T> isFinal, long until) {
    Duration left = Duration.ofNanos(Math.max(1, until - System.nanoTime()));
    return attempt
        .apply(least(limit.dividedBy(LEAST_ATTEMPTS), left))
        .<CompletionStage<T>>handle(
            (answer, failure) -> {
              boolean isDone =
                  failure == null
                      ? isFinal.test(answer)
                      : !(Failures.cause(failure) instanceof NoResponseException);
              boolean isLate = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(PAUSE_MS) >= until;
              if (!isDone && !isLate) {
                return CompletableFuture.supplyAsync(() -> null, LATER)
                    .thenCompose(paused -> again(attempt, isFinal, until));
              }
              return failure == null
                  ? CompletableFuture.completedFuture(answer)
                  : CompletableFuture.failedFuture(Failures.cause(failure));
            })
        .thenCompose(Function.identity());
  }

  /** Passes other failures on, but converts {@link NoResponseException} for the caller. */
  public static <T> CompletionStage<T> orFail(
      CompletionStage<T> stage, Function<NoResponseException, RuntimeException> failure) {
    return stage.exceptionallyCompose(
        thrown ->
            CompletableFuture.failedFuture(
                Failures.cause(thrown) instanceof NoResponseException silence
                    ? failure.apply(silence)
                    : Failures.cause(thrown)));
  }
}
