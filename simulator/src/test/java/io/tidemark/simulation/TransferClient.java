package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.client.core.SessionCall;
import io.tidemark.common.ErrorCode;
import io.tidemark.machine.core.Delivery;
import io.tidemark.machine.core.Envelope;
import io.tidemark.machine.core.MachineCall;
import io.tidemark.machine.core.MachineCall.Operation;
import io.tidemark.machine.core.Payload;
import io.tidemark.machine.core.SimMachines.Work;
import io.tidemark.protocol.Parts;
import io.tidemark.protocol.SessionRequest;
import io.tidemark.protocol.TopicName;
import io.tidemark.simulation.Posting.Bug;
import io.tidemark.simulation.Posting.Verb;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The customers of the accounts, their operator, and a leader of another cluster. */
final class TransferClient {
  private static final List<Verb> TRANSFERS = List.of(Verb.GIVE, Verb.PAY, Verb.PAY, Verb.LEND);
  private static final List<Verb> MAY_FAIL =
      List.of(Verb.GIFT, Verb.CREDIT, Verb.LOAN, Verb.RECEIPT, Verb.CHARGED, Verb.ANNUL);

  private final Simulation sim;
  private final char name;
  private final Map<String, SessionCaller> callers = new TreeMap<>();
  private int numbers;
  private boolean stopped;
  long timeoutNanos = 10_000 * MS;

  TransferClient(Simulation sim, char name) {
    this.sim = sim;
    this.name = name;
    AccountMachine.TYPES.forEach(
        it -> callers.put(it, new SessionCaller(sim, TopicName.MACHINES + it, name, -1)));
  }

  /** Acts at random until the world is healed. */
  void start(SeededRandom random) {
    if (!sim.faults.isHealed() && !stopped) {
      for (int i = random.below(4); i >= 0 && open() < 12; i--) {
        act(random);
      }
      sim.clients.after(random.below(80 * MS), "a customer's turn", () -> start(random));
    }
  }

  void stop() {
    stopped = true;
    callers.values().forEach(it -> it.stopped = true);
  }

  int open() {
    return callers.values().stream().mapToInt(it -> it.open).sum();
  }

  void act(SeededRandom random) {
    String id = random.oneOf(AccountMachine.IDS);
    String other = random.oneOf(AccountMachine.IDS);
    String key = "k" + random.below(2);
    switch (random.below(16)) {
      case 0, 1, 2, 3 -> post(Verb.CHARGE, id, key, 50L * random.below(6), bug(random));
      case 4 -> post(Verb.CANCEL, id, key);
      case 5 -> operate(random);
      case 6 ->
          deliverAsStranger(new Posting(Verb.GIFT, nextTag(), id, other, 0, Bug.NONE), random);
      default -> post(random.oneOf(TRANSFERS), id, other, 0, bug(random));
    }
  }

  private Bug bug(SeededRandom random) {
    if (!random.happens(0.4)) {
      return Bug.NONE;
    }
    return sim.mix.has(Trait.RELEASES) && random.happens(0.3)
        ? new Bug(random.oneOf(MAY_FAIL), 0, 2)
        : new Bug(random.oneOf(MAY_FAIL), sim.now / MS + random.below(900), 1);
  }

  private String nextTag() {
    return "" + name + ++numbers;
  }

  Posting post(Verb verb, String id, String other) {
    return post(verb, id, other, 0, Bug.NONE);
  }

  Posting post(Verb verb, String id, String other, long deadlineMs, Bug bug) {
    Posting it = new Posting(verb, nextTag(), id, other, deadlineMs, bug);
    submit(new MachineCall(id, "", it.payload()));
    return it;
  }

  private void operate(SeededRandom random) {
    List<Work> parked = List.copyOf(sim.transfers.history().parked.keySet());
    if (!parked.isEmpty()) {
      Work it = random.oneOf(parked);
      Operation operation = random.oneOf(List.of(Operation.RETRY_TIMER, Operation.DISCARD_TIMER));
      if (operation == Operation.DISCARD_TIMER) {
        sim.transfers.discards.add(it);
      }
      submit(new MachineCall(operation, it.id(), it.key(), Payload.NONE));
    }
  }

  /** A restored cluster has the same topic IDs as its original, and higher epochs. */
  private void deliverAsStranger(Posting it, SeededRandom random) {
    Envelope message =
        new Envelope(
            1 << 30, numbers, it.other(), it.account(), Envelope.Role.COMMAND, it.payload());
    Delivery delivery =
        new Delivery(
            random.uuid(),
            sim.transfers.partitionOf(it.other()),
            AccountMachine.typeOf(it.other()),
            List.of(message.value()));
    SessionRequest request =
        new SessionRequest(
            sim.transfers.partitionOf(it.account()),
            SessionRequest.Kind.DELIVER,
            0,
            0,
            0,
            0,
            Parts.join(List.of(delivery.encode())));
    sim.askReplica(
        0,
        random.oneOf(sim.nodes()).id,
        request,
        answer -> sim.coverage.count("foreign-delivery-" + answer.error()));
  }

  /** The logs show what has run, so the result does not matter. */
  private void submit(MachineCall call) {
    SessionCaller caller = callers.get(AccountMachine.typeOf(call.id()));
    SessionCall.Callback ended =
        new SessionCall.Callback() {
          @Override
          public void replied(ByteBuffer reply, long position) {
            caller.open--;
          }

          @Override
          public void failed(ErrorCode error, boolean outcomeUnknown, String reason) {
            caller.open--;
          }
        };
    caller.open++;
    caller.submit(
        new SessionCall(
            SessionRequest.Kind.COMMANDS,
            count -> MachineCall.partitionOf(call.id(), count),
            call.encode(),
            0,
            timeoutNanos,
            ended));
  }
}
