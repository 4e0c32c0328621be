package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.simulation.AccountLogChecker.TimerId;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.model.AccountPosting;
import io.tidemark.simulation.model.AccountPosting.Bug;
import io.tidemark.simulation.model.AccountPosting.Verb;
import io.tidemark.simulation.plan.SimulationFeature;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Generates the load for the simulator's bank accounts ({@link AccountMachine}). It plays customers
 * who deposit and withdraw money and schedule interest payments, and an operator who retries or
 * discards failed timers. It ignores the replies, because {@link AccountLogChecker} checks the
 * committed logs.
 */
public final class AccountClient {
  private static final List<String> TIMER_KEYS = List.of("k0", "k1");

  private final Simulation sim;
  private final char name;
  private final SimulatedMachineSession session;
  private int commandCount;
  long timeoutNanos = 10_000 * MS;

  AccountClient(Simulation sim, char name) {
    this.sim = sim;
    this.name = name;
    this.session = new SimulatedMachineSession(sim, AccountChecker.TOPIC, name, -1);
  }

  /** Sends random requests until fault injection ends. */
  void start(SeededRandom random) {
    if (!sim.faults.isHealed() && !session.stopped) {
      for (int i = random.below(4); i >= 0 && pendingRequests() < 12; i--) {
        sendRandomRequest(random);
      }
      sim.clients.after(random.below(80 * MS), "a customer's turn", () -> start(random));
    }
  }

  void stop() {
    session.stopped = true;
  }

  int pendingRequests() {
    return session.pendingRequests;
  }

  public void sendRandomRequest(SeededRandom random) {
    String id = random.oneOf(AccountMachine.IDS);
    String key = random.oneOf(TIMER_KEYS);
    switch (random.below(16)) {
      case 0, 1, 2, 3 -> post(Verb.SCHEDULE, id, key, 50L * random.below(6), drawBug(random));
      case 4 -> post(Verb.CANCEL, id, key, 0, Bug.NONE);
      case 5 -> retryOrDiscardTimer(random);
      default -> {
        // Keep the balance near 0, where accounts join and leave the lists, and are deleted.
        boolean hasMoney = sim.accounts.logOf(id).balanceOf(id) > 0;
        post(random.happens(hasMoney ? 0.8 : 0.45) ? Verb.WITHDRAW : Verb.DEPOSIT, id);
      }
    }
  }

  private Bug drawBug(SeededRandom random) {
    if (!random.happens(0.4)) {
      return Bug.NONE;
    }
    return sim.mix.has(SimulationFeature.RELEASES) && random.happens(0.3)
        ? new Bug(/* untilMs= */ 0, /* version= */ 2)
        : new Bug(sim.now / MS + random.below(900), /* version= */ 1);
  }

  /** Sends a command that involves no timer, and returns the event that it will store. */
  public AccountPosting post(Verb verb, String id) {
    return post(verb, id, "-", 0, Bug.NONE);
  }

  /** Sends a command that starts a timer with a new key, and returns the event it will store. */
  public AccountPosting scheduleInterest(String id, long delayMs) {
    return post(Verb.SCHEDULE, id, "t" + name + commandCount, delayMs, Bug.NONE);
  }

  private AccountPosting post(Verb verb, String id, String timerKey, long delayMs, Bug bug) {
    var posting = new AccountPosting(verb, "" + name + ++commandCount, id, timerKey, delayMs, bug);
    submit(new MachineCall(id, "", posting.payload()));
    return posting;
  }

  /** Picks a timer with an injected bug. If it has not failed yet, the leader keeps it. */
  private void retryOrDiscardTimer(SeededRandom random) {
    List<AccountPosting> faulty =
        sim.accounts.pendingTimers().stream().filter(it -> !it.bug().equals(Bug.NONE)).toList();
    if (!faulty.isEmpty()) {
      TimerId timer = TimerId.of(random.oneOf(faulty));
      MachineOperation operation =
          random.oneOf(List.of(MachineOperation.RETRY_TIMER, MachineOperation.DISCARD_TIMER));
      if (operation == MachineOperation.DISCARD_TIMER) {
        sim.accounts.discards.add(timer);
      }
      submit(new MachineCall(operation, timer.account(), timer.key(), Payload.NONE));
    }
  }

  /** Sends a command and ignores its result, because the logs show what has run. */
  private void submit(MachineCall call) {
    SessionOperation.Callback ended =
        new SessionOperation.Callback() {
          @Override
          public void onReply(ByteBuffer reply, long position) {
            session.pendingRequests--;
          }

          @Override
          public void onFailure(ErrorCode error, boolean outcomeUnknown, String reason) {
            session.pendingRequests--;
          }
        };
    session.pendingRequests++;
    session.submit(
        new SessionOperation(
            OperationKind.COMMAND,
            count -> MachineCall.partitionOf(call.id(), count),
            call.encode(),
            0,
            timeoutNanos,
            ended));
  }
}
