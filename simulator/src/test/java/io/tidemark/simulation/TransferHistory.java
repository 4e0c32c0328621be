package io.tidemark.simulation;

import io.tidemark.machine.core.CallRecords;
import io.tidemark.machine.core.Envelope;
import io.tidemark.machine.core.MachineCall;
import io.tidemark.machine.core.ParkedMessages;
import io.tidemark.machine.core.SimMachines;
import io.tidemark.machine.core.SimMachines.Work;
import io.tidemark.record.Record;
import io.tidemark.simulation.Posting.Verb;
import io.tidemark.stream.FieldReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;

/** The committed messages and calls of all accounts, and invariants 45 to 47. */
final class TransferHistory {
  final List<AccountLog> logs;
  final Map<Work, Posting> parked = new LinkedHashMap<>();
  long discardedMoney;

  private final TransferWatch watch;
  private final Coverage coverage;
  private final Set<Posting> events = new HashSet<>();
  private final Set<Posting> everParked = new HashSet<>();

  /** By pair: the sent messages that have neither run nor been discarded. */
  private final Map<String, Queue<Posting>> underWay = new TreeMap<>();

  /** By machine and key. */
  private final Map<String, Posting> calls = new TreeMap<>();

  /** These checks compare two logs, so they wait until all are read. */
  private final List<Runnable> atCut = new ArrayList<>();

  TransferHistory(Simulation sim, List<AccountLog> logs) {
    this.watch = sim.transfers;
    this.coverage = sim.coverage;
    this.logs = logs;
  }

  TransferHistory update() {
    for (AccountLog log : logs) {
      log.update(it -> add(log, it));
    }
    atCut.forEach(Runnable::run);
    atCut.clear();
    return this;
  }

  private void add(AccountLog log, Record record) {
    Posting event = AccountLog.eventOf(record);
    Work work = SimMachines.workOf(record);
    if (event != null) {
      ran(event);
    } else if (SimMachines.isMessage(record)) {
      Posting sent = Posting.of(Envelope.read(record.value()).payload());
      if (watch.isJudged(sent)) {
        queueOf(sent).add(sent);
      }
    } else if (SimMachines.acknowledgedType(record) != null) {
      acknowledged(log, record);
    } else if (SimMachines.isDeletion(record)) {
      coverage.count("account-deleted");
    } else if (work != null && ParkedMessages.isKey(work.key())) {
      parkedChanged(work, record);
    } else if (work != null && CallRecords.isKey(work.key()) && record.value() == null) {
      callRemoved(calls.remove(work.id() + " " + CallRecords.keyOf(work.key())));
    }
  }

  private Queue<Posting> queueOf(Posting message) {
    return underWay.computeIfAbsent(message.pair(), it -> new ArrayDeque<>());
  }

  private void ran(Posting it) {
    coverage.count("posting-" + it.verb());
    events.add(it);
    if (it.verb().isMessage()) {
      ended(it);
    } else if (it.verb() == Verb.CHARGED || it.verb() == Verb.ANNUL) {
      Posting open = calls.remove(it.pair());
      if (!it.then(Verb.CHARGE).equals(open)) {
        throw new Violation("47", "'%s' has run, but the open call is '%s'".formatted(it, open));
      }
    }
    if (it.verb() == Verb.CHARGE || it.verb() == Verb.ANNUL) {
      calls.put(it.pair(), it);
    } else if (it.verb() == Verb.CANCEL) {
      calls.remove(it.pair());
    }
  }

  /**
   * @param open null if an event has ended the call
   */
  private void callRemoved(Posting open) {
    if (open != null && (open.verb() == Verb.CHARGE || !watch.answered.contains(open))) {
      throw new Violation("47", "the call '%s' was removed without a result".formatted(open));
    }
  }

  private void ended(Posting message) {
    checkAtCut(
        message,
        () -> {
          Posting next = queueOf(message).poll();
          if (!message.equals(next)) {
            throw new Violation(
                "45",
                "'%s' has run, but the next committed message is '%s'".formatted(message, next));
          }
        });
  }

  private void parkedChanged(Work work, Record record) {
    if (record.value() != null) {
      coverage.count("message-parked");
      parked.put(work, Posting.of(SimMachines.parkedIn(record).payload()));
      everParked.add(parked.get(work));
      return;
    }
    Posting message = parked.remove(work);
    if (!events.contains(message)) {
      if (!watch.discards.contains(work)) {
        throw new Violation("46", "'%s' is gone, but nobody has discarded it".formatted(message));
      }
      coverage.count("message-discarded");
      discardedMoney += message.verb().carriesMoney() ? 1 : 0;
      ended(message);
    }
  }

  private void acknowledged(AccountLog log, Record record) {
    List<Long> firsts = new FieldReader(record.value()).list(FieldReader::number);
    for (Envelope it : List.copyOf(log.pending)) {
      if (AccountMachine.typeOf(it.to()).equals(SimMachines.acknowledgedType(record))
          && it.offset() < firsts.get(MachineCall.partitionOf(it.to(), firsts.size()))) {
        log.pending.remove(it);
        Posting message = Posting.of(it.payload());
        checkAtCut(message, () -> requireAccepted(message));
      }
    }
  }

  private void requireAccepted(Posting message) {
    if (!events.contains(message) && !everParked.contains(message)) {
      throw new Violation(
          "46", "'%s' is no longer pending, but has not arrived".formatted(message));
    }
  }

  private void checkAtCut(Posting message, Runnable check) {
    if (watch.isJudged(message)) {
      atCut.add(check);
    }
  }

  boolean hasRun(Posting it) {
    return events.contains(it);
  }

  /** The messages and calls that have not ended. */
  List<Posting> open() {
    List<Posting> all = new ArrayList<>(calls.values());
    all.addAll(parked.values());
    underWay.values().forEach(all::addAll);
    logs.forEach(log -> log.pending.forEach(it -> all.add(Posting.of(it.payload()))));
    return all;
  }
}
