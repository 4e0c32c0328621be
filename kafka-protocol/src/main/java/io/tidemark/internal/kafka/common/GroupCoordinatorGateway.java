package io.tidemark.internal.kafka.common;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Asks the group coordinator on this broker. Each question gets exactly one answer. */
public final class GroupCoordinatorGateway {
  /** Longer than a healthy coordinator takes to write to its log. */
  private static final Duration LIMIT = Duration.ofSeconds(10);

  private final BrokerApi broker;

  public GroupCoordinatorGateway(BrokerApi broker) {
    this.broker = broker;
  }

  public void ask(Caller caller, GroupRequest request, Consumer<GroupResponse> answer) {
    ask(caller, request, LIMIT, answer);
  }

  public void ask(
      Caller caller, GroupRequest request, Duration limit, Consumer<GroupResponse> answer) {
    // The answer cancels this timer, which would hold the request's memory.
    CompletableFuture<GroupResponse> once = new CompletableFuture<>();
    once.thenAccept(answer)
        .exceptionally(
            fault -> {
              EscapingLogger.of(GroupCoordinatorGateway.class)
                  .error("Cannot pass a coordinator's answer to a Kafka client", fault);
              return null;
            });
    broker.group(caller, request, once::complete);
    once.completeOnTimeout(
        request.refused(ErrorCode.NOT_COORDINATOR, "the coordinator does not answer"),
        limit.toMillis(),
        TimeUnit.MILLISECONDS);
  }

  public CompletableFuture<GroupResponse> ask(Caller caller, GroupRequest request) {
    CompletableFuture<GroupResponse> answer = new CompletableFuture<>();
    ask(caller, request, answer::complete);
    return answer;
  }

  /** A busy coordinator shows as a loading one, because all of Kafka's clients retry then. */
  public static short codeOf(GroupResponse response) {
    return KafkaErrors.codeOf(
        response.error() == ErrorCode.REQUEST_TIMED_OUT
            ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
            : response.error());
  }
}
