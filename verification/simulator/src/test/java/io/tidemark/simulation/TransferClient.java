package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.DeliverMessages;
import io.tidemark.machines.internal.core.messaging.AcceptedMessageIds.LastAcceptedId;
import io.tidemark.machines.internal.core.messaging.Delivery;
import io.tidemark.machines.internal.core.messaging.SimMachines.Work;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.model.AccountPosting;
import io.tidemark.simulation.model.AccountPosting.Bug;
import io.tidemark.simulation.model.AccountPosting.Verb;
import io.tidemark.simulation.plan.SimulationFeature;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Generates the load for the simulator's bank accounts ({@link AccountMachine}). It plays customers
 * who transfer money and charge cards, an operator who retries or discards failed messages and
 * external calls, and a node of another cluster whose messages must be rejected. It ignores the
 * replies, because {@link TransferHistory} checks the committed logs.
 */
public final class TransferClient {
  private static final List<Verb> TRANSFERS = List.of(Verb.GIVE, Verb.PAY, Verb.PAY, Verb.LEND);
  private static final List<Verb> MAY_FAIL =
      List.of(
          Verb.GIFT, Verb.CREDIT, Verb.LOAN, Verb.RECEIPT, Verb.CHARGED, Verb.DECLINED, Verb.ANNUL);

  private final Simulation sim;
  private final char name;
  private final Map<String, SimulatedMachineSession> callers = new TreeMap<>();
  private int commandCount;
  private boolean stopped;
  long timeoutNanos = 10_000 * MS;

  TransferClient(Simulation sim, char name) {
    this.sim = sim;
    this.name = name;
    AccountMachine.TYPES.forEach(
        it -> callers.put(it, new SimulatedMachineSession(sim, TopicName.MACHINES + it, name, -1)));
  }

  /** Sends random requests until fault injection ends. */
  void start(SeededRandom random) {
    if (!sim.faults.isHealed() && !stopped) {
      for (int i = random.below(4); i >= 0 && pendingRequests() < 12; i--) {
        sendRandomRequest(random);
      }
      sim.clients.after(random.below(80 * MS), "a customer's turn", () -> start(random));
    }
  }

  void stop() {
    stopped = true;
    callers.values().forEach(it -> it.stopped = true);
  }

  int pendingRequests() {
    return callers.values().stream().mapToInt(it -> it.pendingRequests).sum();
  }

  public void sendRandomRequest(SeededRandom random) {
    String id = random.oneOf(AccountMachine.IDS);
    String other = random.oneOf(AccountMachine.IDS);
    String key = "k" + random.below(2);
    switch (random.below(16)) {
      case 0, 1, 2, 3 -> post(Verb.CHARGE, id, key, 50L * random.below(6), drawBug(random));
      case 4 -> post(Verb.CANCEL, id, key);
      case 7 -> {
        String tag = nextTag();
        submit(
            new MachineCall(
                id,
                "",
                new AccountPosting(Verb.CHARGE, tag, id, tag, 0, drawBug(random)).payload()));
      }
      case 5 -> retryOrDiscardParkedWork(random);
      case 6 ->
          deliverFromOtherCluster(
              new AccountPosting(Verb.GIFT, nextTag(), id, other, 0, Bug.NONE), random);
      default -> post(random.oneOf(TRANSFERS), id, other, 0, drawBug(random));
    }
  }

  private Bug drawBug(SeededRandom random) {
    if (!random.happens(0.4)) {
      return Bug.NONE;
    }
    return sim.mix.has(SimulationFeature.RELEASES) && random.happens(0.3)
        ? new Bug(random.oneOf(MAY_FAIL), 0, 2)
        : new Bug(random.oneOf(MAY_FAIL), sim.now / MS + random.below(900), 1);
  }

  private String nextTag() {
    return "" + name + ++commandCount;
  }

  public AccountPosting post(Verb verb, String id, String other) {
    return post(verb, id, other, 0, Bug.NONE);
  }

  AccountPosting post(Verb verb, String id, String other, long deadlineMs, Bug bug) {
    AccountPosting it = new AccountPosting(verb, nextTag(), id, other, deadlineMs, bug);
    submit(new MachineCall(id, "", it.payload()));
    return it;
  }

  private void retryOrDiscardParkedWork(SeededRandom random) {
    List<Work> parked = new ArrayList<>(sim.transfers.history().parked.keySet());
    parked.addAll(sim.transfers.history().calls.failingCharges());
    if (!parked.isEmpty()) {
      Work it = random.oneOf(parked);
      MachineOperation operation =
          random.oneOf(List.of(MachineOperation.RETRY_TIMER, MachineOperation.DISCARD_TIMER));
      if (operation == MachineOperation.DISCARD_TIMER) {
        sim.transfers.discards.add(it);
      }
      submit(new MachineCall(operation, it.id(), it.key(), Payload.NONE));
    }
  }

  /**
   * Sends a message as a cluster restored from this one's backup would: with the same topic IDs and
   * a higher epoch.
   */
  private void deliverFromOtherCluster(AccountPosting it, SeededRandom random) {
    MessageEnvelope message =
        new MessageEnvelope(
            1 << 30,
            commandCount,
            it.other(),
            it.account(),
            MessageEnvelope.Role.COMMAND,
            it.payload());
    Delivery delivery =
        new Delivery(
            random.uuid(),
            sim.transfers.partitionOf(it.other()),
            AccountMachine.typeOf(it.other()),
            List.of(message.encode()),
            LastAcceptedId.NONE);
    SessionRequest request =
        new DeliverMessages(sim.transfers.partitionOf(it.account()), delivery.encode());
    sim.sendToReplica(
        CLIENT_ENDPOINT,
        random.oneOf(sim.nodes()).id,
        request,
        response -> sim.coverage.count("foreign-delivery-" + response.error()));
  }

  /** Sends a command and ignores its result, because the logs show what has run. */
  private void submit(MachineCall call) {
    SimulatedMachineSession caller = callers.get(AccountMachine.typeOf(call.id()));
    SessionOperation.Callback ended =
        new SessionOperation.Callback() {
          @Override
          public void onReply(ByteBuffer reply, long position) {
            caller.pendingRequests--;
          }

          @Override
          public void onFailure(ErrorCode error, boolean outcomeUnknown, String reason) {
            caller.pendingRequests--;
          }
        };
    caller.pendingRequests++;
    caller.submit(
        new SessionOperation(
            OperationKind.COMMAND,
            count -> MachineCall.partitionOf(call.id(), count),
            call.encode(),
            0,
            timeoutNanos,
            ended));
  }
}
