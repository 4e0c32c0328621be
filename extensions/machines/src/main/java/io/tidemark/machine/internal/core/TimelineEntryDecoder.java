package io.tidemark.machine.internal.core;

import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.record.Record;
import io.tidemark.machine.internal.core.call.ExternalCallEnding;
import io.tidemark.machine.internal.core.call.StoredFailure;
import io.tidemark.machine.internal.core.messaging.PendingMessages;
import io.tidemark.machine.internal.core.model.ExternalCallRecords;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MachineView.Entry;
import io.tidemark.machine.internal.core.model.MessageEnvelope;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.ResultCommand;
import io.tidemark.machine.internal.core.model.StoredValueFormatter;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.machine.internal.core.timers.FailureSignature;
import io.tidemark.machine.internal.core.timers.StoredWork;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Turns log records into entries of a state machine's timeline, the history that operators see of
 * its events, timers, messages and external calls. A partition's log interleaves many state
 * machines, so this class also filters out the work of the others.
 */
final class TimelineEntryDecoder {
  private static final int MAX_REMEMBERED = 1_000;

  private final String id;
  private final ByteBuffer timerKeyPrefix;

  /** The entries that started work, by key, because the tombstone that ends the work is empty. */
  private final Map<String, Entry> started = new HashMap<>();

  TimelineEntryDecoder(String id) {
    this.id = id;
    this.timerKeyPrefix = TimerRecord.keyOf(id, "");
  }

  /** Returns the entry for an event, or nothing if the record is part of a snapshot. */
  Optional<Entry> eventIn(Record record) {
    String number = String.valueOf(StreamLinkHeader.requireIn(record.headers()).number());
    return Optional.ofNullable(MachineRecords.eventOf(record.value(), record.headers()))
        .map(it -> entry(record, "event", number, it));
  }

  /** Returns the entry for a record of one of this state machine's timers, external calls or messages, or nothing for any other record. Records must be passed in log order. */
  Optional<Entry> workIn(Record record) {
    ByteBuffer key = record.key();
    if (key == null) {
      return Optional.empty();
    } else if (key.mismatch(timerKeyPrefix) == timerKeyPrefix.remaining()) {
      return Optional.of(record.value() == null ? endOf(record) : startOf(record));
    } else if (MachineRecords.kindOf(key) == PendingMessages.KIND
        && PendingMessages.isMessage(record)) {
      return Optional.of(MessageEnvelope.read(record.requireValue()))
          .filter(it -> it.from().equals(id))
          .map(
              it ->
                  entry(record, "message", "sent to", it.payload())
                      .with(MachineRecords.nameOf(key), it.to()));
    }
    return Optional.empty();
  }

  /** Describes a record that starts or updates a timer, an external call or a failed message, and remembers it for the tombstone that ends the work. */
  private Entry startOf(Record record) {
    TimerRecord timer = TimerRecord.read(record.requireValue());
    String key = timer.timer().key();
    StoredWork work = StoredWork.of(timer);
    Entry entry =
        entry(record, StoredWork.kindOf(key), labelled(key, actionOf(timer, work)), work.command())
            .with(work.senderType(), work.senderId());
    if (started.size() < MAX_REMEMBERED || started.containsKey(key)) {
      // The end of a call shows its request rather than its stored result.
      started.merge(
          key, entry, (first, next) -> ResultCommand.isOne(work.command()) ? first : next);
    }
    if (isDiscardedCall(timer, work)) {
      return entry(
          record, entry.kind(), entry.action(), ResultCommand.of(work.command()).request());
    }
    if (ExternalCallRecords.isFailedCall(timer)) {
StoredFailure failure = timer.requireProgress().requireLastFailure();
return entry.withValue(FailureSignature.summaryOf(failure.message()));
}
return entry;
  }

  /** Returns whether the record holds the failure that replaces an external call which an operator has discarded. */
  private static boolean isDiscardedCall(TimerRecord timer, StoredWork work) {
    boolean isOutcome = timer.progress() != null && ResultCommand.isOne(work.command());
    StoredFailure failure = isOutcome ? ResultCommand.of(work.command()).failure() : null;
    return failure != null && failure.kind() == StoredFailure.Kind.DISCARDED;
  }

  /**
   * Returns whether the record is the tombstone of work that ended with a result or a failure, as
   * opposed to being cancelled or discarded.
   */
  static boolean endsWithHandler(Record record) {
    if (record.value() != null) {
      return false;
    }
    ExternalCallEnding.Kind kind = endingOf(record).kind();
    return kind == ExternalCallEnding.Kind.RESULT || kind == ExternalCallEnding.Kind.FAILURE;
  }

  /** Returns how the work has ended. A tombstone without that information belongs to work that has run normally. */
  private static ExternalCallEnding endingOf(Record tombstone) {
    return Objects.requireNonNullElse(
        ExternalCallEnding.in(tombstone.headers()), ExternalCallEnding.RESULT);
  }

  /** Returns the words that tell an operator what the record means, such as "started" or "attempt 2 failed". */
  private static String actionOf(TimerRecord timer, StoredWork work) {
    if (!work.senderId().isEmpty()) {
      return "parked, from";
    } else if (isDiscardedCall(timer, work)) {
      return "discarded by an operator";
    } else if (ExternalCallRecords.isFailedCall(timer)) {
      return "attempt " + timer.requireProgress().failedAttempts() + " failed";
    }
    return ResultCommand.isOne(work.command()) ? "outcome stored" : "started";
  }

  /** Describes the tombstone that ends a timer, an external call or a failed message, with the details from its start if that has been read. */
  private Entry endOf(Record record) {
    String key = MachineRecords.nameOf(record.requireKey());
    String kind = StoredWork.kindOf(key);
    ExternalCallEnding ending = endingOf(record);
    String action =
        switch (ending.kind()) {
          case RESULT -> kind.equals("timer") ? "fired" : "completed";
          case FAILURE -> "failed";
          case CANCELLED -> "cancelled";
          case DISCARDED -> "discarded by an operator";
        };
    Entry start =
        Objects.requireNonNullElse(started.remove(key), entry(record, kind, "", Payload.NONE));
    String from = start.otherId().isEmpty() ? "" : ", from";
    String value =
        ending.detail().isEmpty() ? start.value() : FailureSignature.summaryOf(ending.detail());
    return new Entry(
        record.timestamp(),
        kind,
        labelled(key, action) + from,
        start.otherType(),
        start.otherId(),
        start.type(),
        value);
  }

  /** Puts the name of a timer or external call, if it has one, before the action, as in "'deadline' fired". */
  private static String labelled(String key, String action) {
    return (StoredWork.labelOf(key) + " " + action).strip();
  }

  private static Entry entry(Record record, String kind, String action, Payload value) {
    return new Entry(
        record.timestamp(),
        kind,
        action,
        "",
        "",
        value.type(),
        StoredValueFormatter.ofCommand(value));
  }
}
