package io.tidemark.machine.internal;

import akka.Done;
import io.tidemark.common.ErrorCode;
import io.tidemark.machine.core.MachineCall;
import io.tidemark.machine.core.OutboxCall;
import io.tidemark.protocol.SessionRequest;
import io.tidemark.stream.FieldReader;
import java.util.concurrent.CompletionStage;
import java.util.function.IntUnaryOperator;

/** Sends the commands of one outbox to the partitions of its type. */
public record OutboxClient(RuntimeCalls calls, String name) {
  /** See {@link OutboxCall.Action#HOLD}. */
  public CompletionStage<Long> hold(int partition, long offset) {
    return run(new OutboxCall(OutboxCall.Action.HOLD, name, offset, -1, ""), count -> partition);
  }

  /** See {@link OutboxCall.Action#RESUME}. */
  public CompletionStage<Long> resume(int partition, long offset, int epoch) {
    return run(
        new OutboxCall(OutboxCall.Action.RESUME, name, offset, epoch, ""), count -> partition);
  }

  /** Returns whether an operator has skipped the event. */
  public CompletionStage<Boolean> noteFailure(String id, long number, long offset) {
    return about(OutboxCall.Action.FAIL, id, number, offset);
  }

  /** Fails with INVALID_REQUEST unless the outbox fails at this event. */
  public CompletionStage<Done> skip(String id, long number) {
    return about(OutboxCall.Action.SKIP, id, number, -1)
        .thenApply(
            fails -> {
              if (fails) {
                return Done.getInstance();
              }
              String message =
                  "Outbox %s does not fail at %s, so nothing was skipped. bin/tidemark status names the failing events"
                      .formatted(name, OutboxCall.eventName(id, number));
              throw calls.errors().of(ErrorCode.INVALID_REQUEST, false, message);
            });
  }

  private CompletionStage<Boolean> about(
      OutboxCall.Action action, String id, long number, long offset) {
    OutboxCall call = new OutboxCall(action, name, offset, -1, OutboxCall.eventName(id, number));
    return run(call, count -> MachineCall.partitionOf(id, count)).thenApply(it -> it != 0);
  }

  private CompletionStage<Long> run(OutboxCall call, IntUnaryOperator route) {
    return calls
        .call("A call of outbox " + name, SessionRequest.Kind.COMMANDS, call.call(), route)
        .thenApply(reply -> new FieldReader(reply.bytes()).number());
  }
}
