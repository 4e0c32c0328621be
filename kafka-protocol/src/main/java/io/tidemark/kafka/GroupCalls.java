package io.tidemark.kafka;

import io.tidemark.broker.BrokerApi;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.Access;
import io.tidemark.protocol.GroupRequest;
import io.tidemark.protocol.GroupResponse;
import io.tidemark.request.Caller;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Asks the group coordinator on this broker. Each question gets exactly one answer. */
final class GroupCalls {
  /** Longer than a healthy coordinator takes to write to its log. */
  private static final Duration LIMIT = Duration.ofSeconds(10);

  private final BrokerApi broker;

  GroupCalls(BrokerApi broker) {
    this.broker = broker;
  }

  void ask(Caller caller, GroupRequest request, Consumer<GroupResponse> answer) {
    AtomicBoolean isAnswered = new AtomicBoolean();
    Consumer<GroupResponse> once =
        response -> {
          if (isAnswered.compareAndSet(false, true)) {
            answer.accept(response);
          }
        };
    broker.group(caller, request, once);
    if (!isAnswered.get()) {
      after(
          LIMIT,
          () ->
              once.accept(
                  new GroupResponse.Failed(
                      ErrorCode.NOT_COORDINATOR, "the coordinator does not answer")));
    }
  }

  void after(Duration pause, Runnable action) {
    broker.await(Map.of(), pause, nothing -> action.run());
  }

  /** Ask it before a change of {@link Members} that the coordinator has not agreed to. */
  boolean mayRead(Caller caller, String groupId) {
    return broker.allows(caller, Access.group(Operation.READ, groupId));
  }
}
