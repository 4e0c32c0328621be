package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.MESSAGES_ARE_NOT_LOST;
import static io.tidemark.simulation.engine.ClusterInvariant.MESSAGES_RUN_ONCE_IN_ORDER;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.record.Record;
import io.tidemark.machines.internal.core.messaging.ParkedMessages;
import io.tidemark.machines.internal.core.messaging.SimMachines;
import io.tidemark.machines.internal.core.messaging.SimMachines.Work;
import io.tidemark.machines.internal.core.model.ExternalCallRecords;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.model.AccountPosting;
import io.tidemark.simulation.model.AccountPosting.Verb;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;

/**
 * Follows the messages between the simulator's bank accounts through the committed logs of all
 * their partitions. Sender and receiver can be in different partitions, so no single log shows
 * whether delivery is correct.
 *
 * <p>Messages between two accounts must run once and in order. A message must never vanish: it is
 * pending, has run, is parked because its handler failed, or was discarded by an operator. {@link
 * ExternalCallHistory} checks the accounts' external calls.
 */
public final class TransferHistory {
  public final List<AccountLogChecker> logs;
  final Map<Work, AccountPosting> parked = new LinkedHashMap<>();
  long discardedMoney;

  private final TransferChecker checker;
  private final CoverageCounters coverage;
  private final Set<AccountPosting> events = new HashSet<>();
  private final Set<AccountPosting> everParked = new HashSet<>();

  /** By pair: the sent messages that have neither run nor been discarded. */
  private final Map<String, Queue<AccountPosting>> inFlight = new TreeMap<>();

  final ExternalCallHistory calls;

  /** The failures that must follow from discarded messages, and have not been sent or run yet. */
  private final Set<AccountPosting> owedFailures = new LinkedHashSet<>();

  /** These checks compare two logs, so they wait until all are read. */
  private final List<Runnable> deferredChecks = new ArrayList<>();

  TransferHistory(Simulation sim, List<AccountLogChecker> logs) {
    this.checker = sim.transfers;
    this.coverage = sim.coverage;
    this.logs = logs;
    this.calls = new ExternalCallHistory(checker.callsWithResponse, coverage);
  }

  TransferHistory update() {
    for (AccountLogChecker log : logs) {
      log.update(it -> add(log, it));
      calls.requireEndedCallsRemoved();
    }
    deferredChecks.forEach(Runnable::run);
    deferredChecks.clear();
    return this;
  }

  private void add(AccountLogChecker log, Record record) {
    AccountPosting event = AccountLogChecker.eventOf(record);
    Work work = SimMachines.workOf(record);
    if (event != null) {
      applyEvent(event);
    } else if (SimMachines.isMessage(record)) {
      AccountPosting sent = AccountPosting.of(MessageEnvelope.read(record.value()).payload());
      if (checker.isChecked(sent)) {
        queueOf(sent).add(sent);
      }
      if (sent.verb() == Verb.BOUNCED) {
        checkFailureIsExpected(sent);
      }
    } else if (SimMachines.acknowledgedType(record) != null) {
      applyAcknowledgement(log, record);
    } else if (SimMachines.isDeletion(record)) {
      coverage.count("account-deleted");
    } else if (work != null && ParkedMessages.isMessageKey(work.key())) {
      parkedChanged(work, record);
    } else if (work != null && ExternalCallRecords.isCallKey(work.key())) {
      calls.recordWritten(work, record);
    }
  }

  private Queue<AccountPosting> queueOf(AccountPosting message) {
    return inFlight.computeIfAbsent(message.pair(), it -> new ArrayDeque<>());
  }

  private void applyEvent(AccountPosting it) {
    coverage.count("posting-" + it.verb());
    events.add(it);
    if (it.verb().isMessage()) {
      checkMessageOrder(it);
    } else if (it.verb() == Verb.UNCONFIRMED) {
      checkFailureIsExpected(it);
    } else {
      calls.applyEvent(it);
    }
  }

  private void checkFailureIsExpected(AccountPosting failure) {
    if (!owedFailures.remove(failure) && checker.isChecked(failure)) {
      throw new InvariantViolation(
          MESSAGES_ARE_NOT_LOST, "'%s' does not follow from a discard".formatted(failure));
    }
  }

  private void checkMessageOrder(AccountPosting message) {
    deferCheck(
        message,
        () -> {
          AccountPosting next = queueOf(message).poll();
          if (!message.equals(next)) {
            throw new InvariantViolation(
                MESSAGES_RUN_ONCE_IN_ORDER,
                "'%s' has run, but the next committed message is '%s'".formatted(message, next));
          }
        });
  }

  private void parkedChanged(Work work, Record record) {
    if (record.value() != null) {
      coverage.count("message-parked");
      parked.put(work, AccountPosting.of(SimMachines.parkedMessageIn(record).payload()));
      everParked.add(parked.get(work));
      return;
    }
    AccountPosting message = parked.remove(work);
    if (!events.contains(message)) {
      if (!checker.discards.contains(work)) {
        throw new InvariantViolation(
            MESSAGES_ARE_NOT_LOST, "'%s' is gone, but nobody has discarded it".formatted(message));
      }
      coverage.count("message-discarded");
      discardedMoney += message.verb().carriesMoney() ? 1 : 0;
      if (message.verb() == Verb.RECEIPT) {
        owedFailures.add(message.then(Verb.UNCONFIRMED));
      } else if (message.verb() == Verb.CREDIT || message.verb() == Verb.LOAN) {
        owedFailures.add(message.atOther(Verb.BOUNCED));
      }
      checkMessageOrder(message);
    }
  }

  private void applyAcknowledgement(AccountLogChecker log, Record record) {
    List<Long> firsts = new FieldReader(record.value()).readList(FieldReader::readVarlong);
    for (MessageEnvelope it : List.copyOf(log.pending)) {
      if (AccountMachine.typeOf(it.receiverId()).equals(SimMachines.acknowledgedType(record))
          && it.offset() < firsts.get(MachineCall.partitionOf(it.receiverId(), firsts.size()))) {
        log.pending.remove(it);
        AccountPosting message = AccountPosting.of(it.payload());
        deferCheck(message, () -> requireAccepted(message));
      }
    }
  }

  private void requireAccepted(AccountPosting message) {
    if (!events.contains(message) && !everParked.contains(message)) {
      throw new InvariantViolation(
          MESSAGES_ARE_NOT_LOST,
          "'%s' is no longer pending, but has not arrived".formatted(message));
    }
  }

  private void deferCheck(AccountPosting message, Runnable check) {
    if (checker.isChecked(message)) {
      deferredChecks.add(check);
    }
  }

  boolean hasRun(AccountPosting it) {
    return events.contains(it);
  }

  /** Returns the messages and external calls that have not completed yet. */
  public List<AccountPosting> pendingWork() {
    List<AccountPosting> all = new ArrayList<>(calls.open());
    all.addAll(owedFailures);
    all.addAll(parked.values());
    inFlight.values().forEach(all::addAll);
    logs.forEach(log -> log.pending.forEach(it -> all.add(AccountPosting.of(it.payload()))));
    return all;
  }
}
