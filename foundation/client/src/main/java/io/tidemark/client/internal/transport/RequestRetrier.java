package io.tidemark.client.internal.transport;

import static java.util.concurrent.TimeUnit.MINUTES;

import akka.actor.typed.ActorRef;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.wire.BrokerMessage;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Retries a client's metadata or admin request, on other brokers if necessary, until it gets a
 * response that needs no retry or its timeout expires.
 *
 * <p>Earlier attempts stay open, so a slow broker's response still counts. The timeout restarts
 * whenever a broker reports that the cluster is being restored from a backup, so that a starting
 * application waits for the restore.
 */
public final class RequestRetrier {
  private static final long BACKOFF_MS = 50;

  /**
   * The longest timeout of one attempt, which bounds the number of open attempts. A broker takes
   * less time for any response.
   */
  private static final long MAX_ATTEMPT_TIMEOUT_NANOS = MINUTES.toNanos(1);

  /**
   * The timeout is divided among at least this many attempts, so that one unresponsive broker
   * cannot use it up.
   */
  private static final int MIN_ATTEMPTS = 3;

  private static final Executor BACKOFF_EXECUTOR =
      CompletableFuture.delayedExecutor(BACKOFF_MS, TimeUnit.MILLISECONDS, Runnable::run);

  private final ClusterNodes nodes;
  private final Duration timeout;

  /**
   * Creates a retrier that all requests of a client can share.
   *
   * @param timeout the timeout for one request, including all its retries
   */
  public RequestRetrier(ClusterNodes nodes, Duration timeout) {
    this.nodes = nodes;
    this.timeout = timeout;
  }

  /**
   * Sends a request to one broker after another until a response needs no retry. The request must
   * be safe to repeat. The stage fails with {@link NoResponseException} if no broker responds.
   *
   * @param retryAfter how long an attempt is awaited before the next one begins
   * @param isFinal tests whether a response needs no retry. When the timeout expires, the last
   *     response is returned even if it fails this test
   */
  public <T> CompletionStage<T> askAnyBroker(
      Class<T> responseType,
      Function<ActorRef<T>, BrokerMessage> createRequest,
      Duration retryAfter,
      Predicate<T> isFinal) {
    return askAnyBroker(
        remainingTime -> nodes.askAny(responseType, createRequest, remainingTime.get()),
        retryAfter,
        isFinal);
  }

  /**
   * Retries like the method above, for an attempt that may take several requests.
   *
   * @param attempt as for {@link #retryUntilFinal}
   */
  public <T> CompletionStage<T> askAnyBroker(
      Function<Supplier<Duration>, CompletionStage<T>> attempt,
      Duration retryAfter,
      Predicate<T> isFinal) {
    return retryUntilFinal(attempt, retryAfter, isFinal)
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedFuture(withTimeoutDetails(FailureCauses.unwrap(failure))));
  }

  public static Duration min(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  /**
   * Replaces the last attempt's timeout with an exception that names the overall timeout and all
   * bootstrap addresses, and says why the client's own node is not ready.
   */
  private Throwable withTimeoutDetails(Throwable failure) {
    if (!(failure instanceof NoResponseException noResponse)) {
      return failure;
    }
    String reason =
        noResponse.error() == ErrorCode.REQUEST_TIMED_OUT
            ? "no broker answered within %s; tried %s. Check that these brokers run and can be reached, and that most controller quorum voters run"
                .formatted(timeout, nodes.bootstrap())
            : String.valueOf(noResponse.getMessage());
    return new NoResponseException(noResponse.error(), nodes.explain(noResponse.error(), reason));
  }

  /**
   * Repeats the request until it has a final response, times out, or fails with something other
   * than {@link NoResponseException}. The retries also end when the actor system has terminated.
   *
   * @param attempt sends the request once. Its argument supplies the remaining time, which is zero
   *     once the request has a result
   */
  public <T> CompletionStage<T> retryUntilFinal(
      Function<Supplier<Duration>, CompletionStage<T>> attempt,
      Duration retryAfter,
      Predicate<T> isFinal) {
    long retryAfterNanos = min(retryAfter, timeout.dividedBy(MIN_ATTEMPTS)).toNanos();
    CompletableFuture<T> result = new CompletableFuture<>();
    new RetryingRequest<>(attempt, isFinal, retryAfterNanos, new Deadline(timeout), result).send();
    return result;
  }

  private static final class Deadline {
    private final Duration timeout;
    private volatile long startedAtNanos = System.nanoTime();

    Deadline(Duration timeout) {
      this.timeout = timeout;
    }

    void restart() {
      startedAtNanos = System.nanoTime();
    }

    long nanosLeft() {
      return timeout.toNanos() - (System.nanoTime() - startedAtNanos);
    }
  }

  private record RetryingRequest<T>(
      Function<Supplier<Duration>, CompletionStage<T>> attempt,
      Predicate<T> isFinal,
      long retryAfterNanos,
      Deadline deadline,
      CompletableFuture<T> result) {

    /**
     * Returns the timeout for the next attempt, which is zero only once the request has a result.
     */
    Duration remainingTime() {
      long nanos = Math.max(1, Math.min(MAX_ATTEMPT_TIMEOUT_NANOS, deadline.nanosLeft()));
      return Duration.ofNanos(result.isDone() ? 0 : nanos);
    }

    void send() {
      if (result.isDone()) {
        return;
      }
      // The timeout completes a copy, so that a later response is still handled.
      attempt
          .apply(this::remainingTime)
          .handle(this::handleAttemptResult)
          .toCompletableFuture()
          .copy()
          .completeOnTimeout(false, retryAfterNanos, TimeUnit.NANOSECONDS)
          .thenCompose(
              isCompleted ->
                  isCompleted
                      ? CompletableFuture.<Void>completedFuture(null)
                      : CompletableFuture.runAsync(this::send, BACKOFF_EXECUTOR))
          .whenComplete(
              (sent, failure) -> {
                if (failure != null) {
                  result.completeExceptionally(failure);
                }
              });
    }

    /** Handles the outcome of one attempt, and returns whether the request now has its result. */
    boolean handleAttemptResult(@Nullable T response, @Nullable Throwable failure) {
      if (failure != null
          && FailureCauses.unwrap(failure) instanceof NoResponseException cause
          && cause.error() == ErrorCode.RESTORING) {
        deadline.restart();
      }
      boolean isOutOfTime = remainingTime().toMillis() < BACKOFF_MS;
      if (failure == null && (isOutOfTime || isFinal.test(response))) {
        result.complete(response);
      } else if (failure != null && (isOutOfTime || !isRetriable(failure))) {
        result.completeExceptionally(FailureCauses.unwrap(failure));
      }
      return result.isDone();
    }

    private static boolean isRetriable(Throwable failure) {
      return FailureCauses.unwrap(failure) instanceof NoResponseException cause
          && cause.error() != ErrorCode.CLIENT_CLOSED;
    }
  }

  /**
   * Returns a stage in which a {@link NoResponseException} is replaced with the exception that the
   * function creates. Results and other failures are passed on.
   */
  public static <T> CompletionStage<T> mapNoResponse(
      CompletionStage<T> stage, Function<NoResponseException, RuntimeException> toException) {
    return stage.exceptionallyCompose(
        thrown ->
            CompletableFuture.failedFuture(
                FailureCauses.unwrap(thrown) instanceof NoResponseException noResponse
                    ? toException.apply(noResponse)
                    : FailureCauses.unwrap(thrown)));
  }
}
