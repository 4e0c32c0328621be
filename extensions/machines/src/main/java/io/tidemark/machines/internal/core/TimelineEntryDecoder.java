package io.tidemark.machines.internal.core;

import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.record.Record;
import io.tidemark.machines.internal.core.call.ExternalCallEnding;
import io.tidemark.machines.internal.core.call.StoredFailure;
import io.tidemark.machines.internal.core.messaging.PendingMessages;
import io.tidemark.machines.internal.core.model.ExternalCallRecords;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineView.Entry;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.ResultCommand;
import io.tidemark.machines.internal.core.model.StoredValueFormatter;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.machines.internal.core.timers.FailureSignature;
import io.tidemark.machines.internal.core.timers.StoredWork;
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
  private static final int MAX_START_ENTRIES = 1_000;

  private final String machineId;
  private final ByteBuffer timerKeyPrefix;

  /** The entries that started work, by key, because the tombstone that ends the work is empty. */
  private final Map<String, Entry> startEntries = new HashMap<>();

  TimelineEntryDecoder(String machineId) {
    this.machineId = machineId;
    this.timerKeyPrefix = TimerRecord.recordKeyOf(machineId, "");
  }

  /** Returns the entry for an event, or nothing if the record is part of a snapshot. */
  Optional<Entry> decodeEvent(Record record) {
    String sequenceNumber =
        String.valueOf(StreamLinkHeader.requireIn(record.headers()).sequenceNr());
    return Optional.ofNullable(MachineRecords.eventOf(record.value(), record.headers()))
        .map(it -> newEntry(record, "event", sequenceNumber, it));
  }

  /**
   * Returns the entry for a record of one of this state machine's timers, external calls or
   * messages, or nothing for any other record. Records must be passed in log order.
   */
  Optional<Entry> decodeWork(Record record) {
    ByteBuffer key = record.key();
    if (key == null) {
      return Optional.empty();
    } else if (key.mismatch(timerKeyPrefix) == timerKeyPrefix.remaining()) {
      return Optional.of(record.value() == null ? decodeTombstone(record) : decodeStart(record));
    } else if (MachineRecords.kindOf(key) == PendingMessages.KIND
        && PendingMessages.isMessage(record)) {
      return Optional.of(MessageEnvelope.read(record.requireValue()))
          .filter(it -> it.senderId().equals(machineId))
          .map(
              it ->
                  newEntry(record, "message", "sent to", it.payload())
                      .withPeer(MachineRecords.nameOf(key), it.receiverId()));
    }
    return Optional.empty();
  }

  /**
   * Describes a record that starts or updates a timer, an external call or a failed message, and
   * remembers it for the tombstone that ends the work.
   */
  private Entry decodeStart(Record record) {
    TimerRecord timer = TimerRecord.read(record.requireValue());
    String key = timer.timer().key();
    StoredWork work = StoredWork.of(timer);
    Entry entry =
        newEntry(
                record,
                StoredWork.kindOf(key),
                prefixWithLabel(key, actionOf(timer, work)),
                work.command())
            .withPeer(work.senderType(), work.senderId());
    if (startEntries.size() < MAX_START_ENTRIES || startEntries.containsKey(key)) {
      // The end of a call shows its request rather than its stored result.
      startEntries.merge(
          key,
          entry,
          (first, next) -> ResultCommand.isResultCommand(work.command()) ? first : next);
    }
    if (isDiscardedCall(timer, work)) {
      return newEntry(
          record, entry.kind(), entry.action(), ResultCommand.decode(work.command()).request());
    }
    if (ExternalCallRecords.isFailedCall(timer)) {
      StoredFailure failure = timer.requireProgress().requireLastFailure();
      return entry.withValue(FailureSignature.summaryOf(failure.message()));
    }
    return entry;
  }

  /**
   * Returns whether the record holds the failure that replaces an external call which an operator
   * has discarded.
   */
  private static boolean isDiscardedCall(TimerRecord timer, StoredWork work) {
    boolean isOutcome = timer.progress() != null && ResultCommand.isResultCommand(work.command());
    StoredFailure failure = isOutcome ? ResultCommand.decode(work.command()).failure() : null;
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

  /**
   * Returns how the work has ended. A tombstone without that information belongs to work that has
   * run normally.
   */
  private static ExternalCallEnding endingOf(Record tombstone) {
    return Objects.requireNonNullElse(
        ExternalCallEnding.fromHeaders(tombstone.headers()), ExternalCallEnding.RESULT);
  }

  /**
   * Returns the words that tell an operator what the record means, such as "started" or "attempt 2
   * failed".
   */
  private static String actionOf(TimerRecord timer, StoredWork work) {
    if (!work.senderId().isEmpty()) {
      return "parked, from";
    } else if (isDiscardedCall(timer, work)) {
      return "discarded by an operator";
    } else if (ExternalCallRecords.isFailedCall(timer)) {
      return "attempt " + timer.requireProgress().failedAttempts() + " failed";
    }
    return ResultCommand.isResultCommand(work.command()) ? "outcome stored" : "started";
  }

  /**
   * Describes the tombstone that ends a timer, an external call or a failed message, with the
   * details from its start if that has been read.
   */
  private Entry decodeTombstone(Record record) {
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
        Objects.requireNonNullElse(
            startEntries.remove(key), newEntry(record, kind, "", Payload.NONE));
    String senderSuffix = start.otherId().isEmpty() ? "" : ", from";
    String value =
        ending.detail().isEmpty() ? start.value() : FailureSignature.summaryOf(ending.detail());
    return new Entry(
        record.timestamp(),
        kind,
        prefixWithLabel(key, action) + senderSuffix,
        start.otherType(),
        start.otherId(),
        start.type(),
        value);
  }

  /**
   * Puts the name of a timer or external call, if it has one, before the action, as in "'deadline'
   * fired".
   */
  private static String prefixWithLabel(String key, String action) {
    return (StoredWork.labelOf(key) + " " + action).strip();
  }

  private static Entry newEntry(Record record, String kind, String action, Payload value) {
    return new Entry(
        record.timestamp(),
        kind,
        action,
        "",
        "",
        value.type(),
        StoredValueFormatter.formatCommand(value));
  }
}
