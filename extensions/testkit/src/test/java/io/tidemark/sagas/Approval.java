package io.tidemark.sagas;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.ExternalCall;
import io.tidemark.machines.MachineType;
import java.time.Instant;

/** A request that expires unless a person decides it before a deadline. */
enum Approval {
  NEW,
  WAITING,
  APPROVED,
  REJECTED,
  EXPIRED;

  record Ask(String approver, Instant deadline) implements Command<Approval, Approval> {}

  record Approve() implements Command<Approval, Approval> {}

  record Reject() implements Command<Approval, Approval> {}

  record Expire() implements Command<Approval, Approval> {}

  record Notify(String approver, String approvalId) implements ExternalCall<Done> {}

  static final MachineType<Approval, Approval> TYPE =
      MachineType.<Approval, Approval>of("approval", NEW)
          .onCommand(Ask.class, Approval::ask)
          .onCommand(Approve.class, (state, command, effects) -> state.decide(APPROVED, effects))
          .onCommand(Reject.class, (state, command, effects) -> state.decide(REJECTED, effects))
          .onCommand(Expire.class, (state, command, effects) -> state.decide(EXPIRED, effects))
          .onEvent(Approval.class, (state, next) -> next);

  Effect<Approval, Approval, Approval> ask(Ask command, Effects<Approval, Approval> effects) {
    if (this != NEW) {
      return effects.reply(this);
    }
    return effects
        .persist(WAITING)
        .call(new Notify(command.approver(), effects.machineId()))
        .startTimerAt("deadline", new Expire(), command.deadline())
        .thenReply(state -> state);
  }

  Effect<Approval, Approval, Approval> decide(
      Approval verdict, Effects<Approval, Approval> effects) {
    if (this != WAITING) {
      return effects.reply(this);
    }
    return effects.persist(verdict).cancelTimer("deadline").thenReply(state -> state);
  }
}
