package io.tidemark.internal.kafka.common;

import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import io.tidemark.internal.security.Caller;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a change from a Kafka admin request to the active controller, and converts the outcome
 * to a Kafka error code.
 *
 * <p>Clients often read a change back immediately, for example by describing a topic that they have
 * just created. A successful response can therefore be delayed, for up to about two seconds, until
 * this node's copy of the metadata shows the change.
 */
public final class ControllerGateway {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
  private static final int MAX_POLLS = 200;

  private final BrokerApi broker;

  public ControllerGateway(BrokerApi broker) {
    this.broker = broker;
  }

  /**
   * Forwards a request to the controller, without waiting for this node's metadata to show the
   * change.
   */
  public CompletableFuture<ApiError> forward(Caller caller, ControllerRequest request) {
    return forward(caller, request, image -> true);
  }

  /**
   * Forwards a request to the controller and, if it succeeds, waits briefly until this node's
   * metadata shows the change.
   *
   * @param isVisible tests whether this node's metadata already shows the change
   */
  public CompletableFuture<ApiError> forward(
      Caller caller, ControllerRequest request, Predicate<MetadataImage> isVisible) {
    CompletableFuture<ApiError> result = new CompletableFuture<>();
    broker.sendToController(
        caller,
        request,
        response -> {
          if (response instanceof Failed failed) {
            result.complete(new ApiError(KafkaErrors.codeOf(failed.error()), failed.message()));
          } else {
            awaitVisible(isVisible, request.validateOnly() ? 0 : MAX_POLLS, result);
          }
        });
    return result;
  }

  /**
   * Changes settings of brokers or users, and waits briefly until the local metadata shows them.
   */
  public CompletableFuture<ApiError> alterSettings(
      Caller caller, ControllerRequest.AlterSettings change) {
    return forward(
        caller,
        change,
        image -> reflectsChange(image.settings().of(change.owner()), change.set(), change.reset()));
  }

  /**
   * Returns whether the settings reflect a change: they contain every entry of {@code set}, and no
   * key of {@code reset} that was not set again.
   */
  public static boolean reflectsChange(
      Map<String, String> settings, Map<String, String> set, List<String> reset) {
    return settings.entrySet().containsAll(set.entrySet())
        && reset.stream().filter(settings::containsKey).allMatch(set::containsKey);
  }

  /**
   * Polls the local metadata until it shows the change or no polls remain. The result is a success
   * either way, because the controller has accepted the change.
   */
  private void awaitVisible(
      Predicate<MetadataImage> isVisible, int remainingPolls, CompletableFuture<ApiError> result) {
    if (remainingPolls == 0 || isVisible.test(broker.image())) {
      result.complete(ApiError.NONE);
    } else {
      // A wait for no partitions serves as a timer.
      broker.awaitRecords(
          Map.of(),
          IsolationLevel.READ_UNCOMMITTED,
          POLL_INTERVAL,
          ignored -> awaitVisible(isVisible, remainingPolls - 1, result));
    }
  }

  /**
   * Returns the result of a change that is rejected without contacting the controller.
   *
   * @param message the explanation for the client, or null if the error code suffices
   */
  public static CompletableFuture<ApiError> rejection(Errors error, @Nullable String message) {
    return CompletableFuture.completedFuture(new ApiError(error, message));
  }
}
