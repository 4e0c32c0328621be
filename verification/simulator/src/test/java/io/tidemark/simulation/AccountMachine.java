package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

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
import java.util.function.Predicate;

/**
 * The bank account with which the simulator tests lists (indexes of the accounts that meet a
 * condition), and timers that fail or are pending during a backup.
 *
 * <p>Every command is an {@link AccountPosting} and is stored unchanged as its event, so the log
 * shows exactly what has run. The state is a balance. Each posting moves at most one unit, so the
 * balance often returns to 0, the empty state, which also tests the deletion of state machines.
 */
public record AccountMachine(MachineSettings settings, SimulatedNode node)
    implements MachineLogic<Long> {
  public static final List<String> IDS = List.of("a0", "a1", "a2", "a3", "a4");
  static final String TYPE = "accounts";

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
  public String name() {
    return TYPE;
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
    if (it.verb() == Verb.INTEREST && settings.version() < it.bug().version()) {
      throw new UnreadablePayloadException("only a newer version can read " + it);
    }
    return it;
  }

  @Override
  public Decision<Long> decide(Long state, Payload command, Context context) {
    node.sim.machines.totalHandlerNanos += node.sim.machines.handlerNanos;
    AccountPosting it = decodeCall(command);
    if (it.verb() == Verb.INTEREST) {
      node.sim.accounts.checkTimerMayFire(node, it);
      if (node.sim.now < it.bug().untilMs() * MS) {
        node.sim.coverage.count("interest-failed");
        throw new PlantedHandlerException("the handler fails for a while");
      }
    }
    return new Decision<>(List.of(it.payload()), timersOf(it), after -> Payload.NONE);
  }

  private static List<Timer> timersOf(AccountPosting it) {
    return switch (it.verb()) {
      case SCHEDULE ->
          List.of(new Timer(it.timerKey(), it.interest().payload(), it.delayMs(), /* atMs= */ -1));
      case CANCEL -> List.of(CommandRecordingMachine.timerCancellation(it.timerKey()));
      default -> List.of();
    };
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
