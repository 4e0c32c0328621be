package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.machines.internal.core.call.ExternalCallPolicy;
import io.tidemark.machines.internal.core.call.ExternalCallProgress;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineSettings;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.UnreadablePayloadException;
import io.tidemark.simulation.model.AccountPosting;
import io.tidemark.simulation.model.AccountPosting.Verb;
import io.tidemark.simulation.model.CommandRecordingMachine;
import io.tidemark.simulation.model.PlantedHandlerException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * The bank account with which the simulator tests messages between state machines, calls to an
 * external service, and lists (indexes of the accounts that meet a condition).
 *
 * <p>Every command is an {@link AccountPosting} and is stored unchanged as its event, so the log
 * shows exactly what has run. The state is a balance. Transfers move one unit, so the balance often
 * returns to 0, the empty state, which also tests the deletion of state machines.
 */
public record AccountMachine(String name, MachineSettings settings, SimulatedNode node)
    implements MachineLogic<Long> {
  static final List<String> TYPES = List.of("cash", "savings");
  public static final List<String> IDS = List.of("c0", "c1", "c2", "s0", "s1");

  static final int MAX_CHARGE_ATTEMPTS = 2;

  static String typeOf(String id) {
    return TYPES.get(id.startsWith("c") ? 0 : 1);
  }

  /**
   * Returns the condition of each list in this version of the code. Version 2 changes one list,
   * removes one, and adds one.
   */
  static Map<String, Predicate<? super Long>> listsOf(int version) {
    Map<String, Predicate<? super Long>> lists = new TreeMap<>();
    lists.put("rich", it -> it >= version);
    lists.put(version == 1 ? "poor" : "overdrawn", it -> it <= 1 - version);
    return lists;
  }

  @Override
  public Map<String, Predicate<? super Long>> lists() {
    return listsOf(settings.version());
  }

  @Override
  public Long empty() {
    return 0L;
  }

  @Override
  public AccountPosting decodeCall(Payload call) {
    AccountPosting it = AccountPosting.of(call);
    if (it.bug().verb() == it.verb() && settings.version() < it.bug().version()) {
      throw new UnreadablePayloadException("only a newer version can read " + it);
    }
    return it;
  }

  @Override
  public Decision<Long> decide(Long state, Payload command, Context context) {
    node.sim.machines.totalHandlerNanos += node.sim.machines.handlerNanos;
    AccountPosting it = decodeCall(command);
    if (it.bug().verb() == it.verb() && node.sim.now < it.bug().untilMs() * MS) {
      node.sim.coverage.count("poison-" + it.verb());
      throw new PlantedHandlerException("the handler fails for a while");
    }
    Payload reply = it.verb().carriesMoney() ? it.atOther(Verb.RECEIPT).payload() : Payload.NONE;
    return new Decision<>(
        List.of(it.payload()), timersOf(it), messagesOf(it), callsOf(it), after -> reply);
  }

  private static List<Message> messagesOf(AccountPosting it) {
    return switch (it.verb()) {
      case GIVE, LOAN -> messageFor(it.atOther(Verb.GIFT));
      case PAY -> messageFor(it.atOther(Verb.CREDIT));
      case LEND -> messageFor(it.atOther(Verb.LOAN));
      default -> List.of();
    };
  }

  private static List<Message> messageFor(AccountPosting it) {
    return List.of(
        new Message(typeOf(it.account()), it.account(), it.payload(), it.verb() != Verb.GIFT));
  }

  private static List<Timer> timersOf(AccountPosting it) {
    if (it.verb() == Verb.CHARGE && it.deadlineMs() > 0) {
      return List.of(
          new Timer(it.other(), it.then(Verb.ANNUL).payload(), it.deadlineMs(), /* atMs= */ -1));
    }
    return switch (it.verb()) {
      case CHARGE, CHARGED, DECLINED, CANCEL ->
          List.of(CommandRecordingMachine.timerCancellation(it.other()));
      default -> List.of();
    };
  }

  private static List<ExternalCallAction> callsOf(AccountPosting it) {
    if (it.verb() == Verb.CHARGE && it.isKeyless()) {
      return List.of(new ExternalCallAction(/* key= */ "", it.payload(), /* wantsResult= */ true));
    }
    return switch (it.verb()) {
      case CHARGE, ANNUL ->
          List.of(
              callCancellation(it.other()),
              new ExternalCallAction(it.other(), it.payload(), it.verb() == Verb.CHARGE));
      case CANCEL -> List.of(callCancellation(it.other()));
      default -> List.of();
    };
  }

  private static ExternalCallAction callCancellation(String key) {
    return new ExternalCallAction(key, /* request= */ null, /* wantsResult= */ false);
  }

  @Override
  public CallClass callClassOf(Payload request) {
    ExternalCallPolicy policy =
        ExternalCallPolicy.DEFAULT.withConcurrency(2).withBackoffMs(200, 2_000);
    boolean mayGiveUp = request.type().equals(Verb.CHARGE.name());
    return new CallClass(
        request.type(),
        mayGiveUp
            ? policy
                .withMaxAttempts(MAX_CHARGE_ATTEMPTS)
                .withNonRetryable(IllegalArgumentException.class)
            : policy);
  }

  @Override
  public Runnable attemptExternalCall(
      ExternalCallAction call,
      ExternalCallProgress progress,
      BiConsumer<Payload, Throwable> outcome) {
    AccountPosting it = AccountPosting.of(call.request());
    node.sim.transfers.attempt(node, it, progress.callId(), outcome);
    return () -> {};
  }

  @Override
  public Long apply(Long state, Payload event) {
    return state + Verb.valueOf(event.type()).amount;
  }

  @Override
  public Payload query(Long state, Payload query) {
    return snapshot(state);
  }

  @Override
  public Payload snapshot(Long state) {
    return CommandRecordingMachine.payload(state.toString());
  }

  @Override
  public Long restore(Payload snapshot) {
    return Long.valueOf(CommandRecordingMachine.text(snapshot));
  }

  @Override
  public boolean matchesSnapshot(Long state, Payload snapshot) {
    return state.equals(restore(snapshot));
  }
}
