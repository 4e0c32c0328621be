package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.EXTERNAL_CALLS_HAVE_ONE_OUTCOME;

import io.tidemark.internal.record.Record;
import io.tidemark.machines.internal.core.call.ExternalCallEnding;
import io.tidemark.machines.internal.core.messaging.SimMachines.Work;
import io.tidemark.machines.internal.core.model.ExternalCallRecords;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.model.AccountPosting;
import io.tidemark.simulation.model.AccountPosting.Verb;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Checks that every call from the simulator's bank accounts ({@link AccountMachine}) to an external
 * service ends in exactly one result, failure or explicit cancellation.
 *
 * <p>The committed log has two views of a call. The account's events show what the state machine
 * has requested and learned, and the call's own records show what Tidemark has done. Both must
 * agree after every batch. A call that never ends remains in {@link #open}, and is reported at the
 * end of the run.
 */
final class ExternalCallHistory {
  private record Stored(AccountPosting call, TimerRecord record) {}

  private final Set<AccountPosting> callsWithResponse;
  private final CoverageCounters coverage;

  /** The calls that no event has ended, by state machine and key. */
  private final Map<String, AccountPosting> open = new TreeMap<>();

  /** The calls that an event has ended, until their tombstones follow. */
  private final Map<AccountPosting, ExternalCallEnding.Kind> ended = new LinkedHashMap<>();

  private final Map<Work, Stored> stored = new LinkedHashMap<>();
  private final Map<UUID, AccountPosting> byId = new HashMap<>();

  ExternalCallHistory(Set<AccountPosting> callsWithResponse, CoverageCounters coverage) {
    this.callsWithResponse = callsWithResponse;
    this.coverage = coverage;
  }

  void applyEvent(AccountPosting event) {
    ExternalCallEnding.Kind ending =
        switch (event.verb()) {
          case CHARGED -> ExternalCallEnding.Kind.RESULT;
          case DECLINED -> ExternalCallEnding.Kind.FAILURE;
          case CHARGE, ANNUL, CANCEL -> ExternalCallEnding.Kind.CANCELLED;
          default -> null;
        };
    if (ending == null) {
      return;
    }
    AccountPosting call = open.remove(event.pair());
    boolean isFromClient = event.verb() == Verb.CHARGE || event.verb() == Verb.CANCEL;
    require(
        isFromClient || event.then(Verb.CHARGE).equals(call),
        "'%s' has run, but the open call is '%s'",
        event,
        call);
    if (call != null) {
      ended.put(call, ending);
    }
    if (event.verb() == Verb.CHARGE || event.verb() == Verb.ANNUL) {
      open.put(event.pair(), event);
    }
  }

  void recordWritten(Work work, Record record) {
    Stored before = stored.remove(work);
    if (record.value() == null) {
      require(before != null, "the call %s has ended twice", work);
      checkRemoval(before.call(), ExternalCallEnding.fromHeaders(record.headers()));
      return;
    }
    TimerRecord timer = TimerRecord.read(record.value());
    AccountPosting call =
        before == null ? AccountPosting.of(timer.timer().command()) : before.call();
    if (before == null) {
      require(call.equals(open.get(call.pair())), "'%s' is stored, but is not open", call);
      require(byId.put(timer.progress().callId(), call) == null, "'%s' reuses an ID", call);
    } else {
      checkRewrite(before, timer);
    }
    stored.put(work, new Stored(call, timer));
  }

  private void checkRewrite(Stored before, TimerRecord after) {
    AccountPosting call = before.call();
    require(
        hasId(call, after.progress().callId()), "'%s' was replaced without a cancellation", call);
    if (ExternalCallRecords.isCall(after)) {
      coverage.count("call-retried");
      long failed = after.progress().failedAttempts();
      require(
          failed == before.record().progress().failedAttempts() + 1,
          "'%s' has miscounted its attempts",
          call);
      // A release without the failure handler parks the call, until a newer release takes over.
      boolean awaitsHandler =
          call.bug().verb() == Verb.DECLINED
              && call.bug().version() > 1
              && after.progress().lastFailure().isFinal();
      require(
          call.verb() != Verb.CHARGE
              || failed < AccountMachine.MAX_CHARGE_ATTEMPTS
              || awaitsHandler,
          "'%s' remains after its last attempt",
          call);
    }
  }

  private void checkRemoval(AccountPosting call, ExternalCallEnding ending) {
    ExternalCallEnding.Kind expected = ended.remove(call);
    // An annulment has no result handler, so no event shows its success.
    if (call.verb() == Verb.ANNUL && open.remove(call.pair(), call)) {
      expected = ExternalCallEnding.Kind.RESULT;
    }
    require(
        ending != null && ending.kind() == expected,
        "'%s' was removed as %s, but its state machine has seen %s",
        call,
        ending,
        expected);
    require(
        expected != ExternalCallEnding.Kind.RESULT || callsWithResponse.contains(call),
        "'%s' has a result that the service never gave",
        call);
    if (ending.detail().startsWith("discarded")) {
      coverage.count("call-discarded");
    }
  }

  void requireEndedCallsRemoved() {
    require(ended.isEmpty(), "these calls have ended, but can still run: %s", ended);
  }

  boolean hasId(AccountPosting call, UUID id) {
    return call.equals(byId.get(id));
  }

  List<AccountPosting> open() {
    return List.copyOf(open.values());
  }

  /** Returns the charges that have had a failed attempt, with the keys that an operator sees. */
  List<Work> failingCharges() {
    return stored.values().stream()
        .filter(it -> it.call().verb() == Verb.CHARGE)
        .map(Stored::record)
        .filter(ExternalCallRecords::isFailedCall)
        .map(it -> new Work(it.machineId(), ParkedWorkEntry.displayKey(it, -1)))
        .toList();
  }

  private static void require(boolean holds, String message, Object... arguments) {
    if (!holds) {
      throw new InvariantViolation(EXTERNAL_CALLS_HAVE_ONE_OUTCOME, message.formatted(arguments));
    }
  }
}
