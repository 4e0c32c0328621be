package io.tidemark.machine.internal.core;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machine.internal.core.call.StoredFailure;
import io.tidemark.machine.internal.core.messaging.MessageSender;
import io.tidemark.machine.internal.core.messaging.ParkedMessages;
import io.tidemark.machine.internal.core.messaging.PendingMessages;
import io.tidemark.machine.internal.core.model.ExternalCallRecords;
import io.tidemark.machine.internal.core.model.MachineView.Progress;
import io.tidemark.machine.internal.core.model.MachineView.Work;
import io.tidemark.machine.internal.core.model.MessageEnvelope;
import io.tidemark.machine.internal.core.model.ParkedWorkEntry;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.StoredValueFormatter;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.machine.internal.core.timers.MachineTimers;
import io.tidemark.machine.internal.core.timers.StoredWork;
import io.tidemark.machine.internal.core.timers.TimerIndexEntry;
import io.tidemark.machine.internal.core.timers.TimerScheduler;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeSet;

/**
 * Finds the unfinished timers, external calls and messages of one state machine, so that an
 * operator can see what it is waiting for (E15). The leader's indexes contain only hashes of IDs,
 * so the search returns candidates that must be confirmed by reading their log records.
 */
record PendingWorkSearch(
    MachineTimers timers,
    TimerScheduler due,
    PendingMessages outgoing,
    MessageSender sender,
    ReplicatedStateLog log) {
  /** Returns up to {@code max} items that may belong to the state machine, with failed work first and otherwise in log order. */
  Queue<Candidate> find(String id, int max) {
    NavigableSet<Candidate> first =
        new TreeSet<>(
            Comparator.comparing((Candidate it) -> it.progress().attempts() == 0)
                .thenComparingLong(Candidate::offset));
    Map<String, String> waiting = sender.status(0).waiting();
    outgoing
        .sentBy(id, max)
        .forEach(
            (offset, type) ->
                first.add(
                    new Candidate(
                        offset,
                        type,
                        Progress.waiting(waiting.getOrDefault(type, "")),
                        false,
                        false)));
    due.parked.prefer(id);
    timers.forEachOf(
        id,
        it -> {
          first.add(candidateOf(it));
          if (first.size() > max) {
            first.pollLast();
          }
        });
    return new ArrayDeque<>(first);
  }

  /** Returns what the leader knows about an entry of the timer index, with the due time converted to wall-clock time. */
  Candidate candidateOf(TimerIndexEntry entry) {
    long waitMs = entry.atMs() - due.nowMs(entry.kind());
    long dueMs = waitMs > 0 && !entry.isEndless() ? log.timestamp() + waitMs : -1;
    return new Candidate(
        entry.offset(),
        null,
        due.parked.progressOf(entry, dueMs),
        entry.isEndless(),
        due.parked.isListed(entry));
  }

  /**
   * What is known about a pending item before its record is read.
   *
   * @param target the receiving type of an outgoing message, or null for work that is stored as a
   *     timer
   * @param isListed whether the item is in the leader's list of parked work, so that {@code
   *     progress} contains the reason for its latest failure
   */
  record Candidate(
      long offset, @Nullable String target, Progress progress, boolean isEndless, boolean isListed) {
    /**
     * Describes the item, unless it belongs to another state machine whose ID has the same hash.
     *
     * @param record the item's log record, or null if the record is unreadable
     */
    Optional<Work> describe(String id, @Nullable Record record) {
      if (record == null) {
        return Optional.of(
            new Work("unreadable record at offset " + offset, /* key= */ "", /* otherType= */ "", /* otherId= */ "", /* type= */ "", /* value= */ "", progress));
      }
      if (target != null) {
        MessageEnvelope sent = MessageEnvelope.read(record.requireValue());
        Payload payload = sent.payload();
        return Optional.of(
                new Work(
                    "message to",
                    "",
                    target,
                    sent.to(),
                    payload.type(),
                    StoredValueFormatter.ofCommand(payload),
                    since(record, progress.reason())))
            .filter(work -> sent.from().equals(id));
      }
      TimerRecord timer = TimerRecord.read(record.requireValue());
      return timer.id().equals(id) ? Optional.of(describe(timer, record)) : Optional.empty();
    }

    /** Describes a timer, or an external call or failed message that is stored as a timer. */
    private Work describe(TimerRecord timer, Record record) {
      String key = timer.timer().key();
      StoredWork work = StoredWork.of(timer);
      String name = (StoredWork.kindOf(key) + " " + StoredWork.labelOf(key)).strip();
      Progress shown = since(record, progress.reason());
      if (ParkedMessages.isKey(key)) {
        name = "message from";
        if (isEndless) { shown = since(record, "it waits behind a parked message"); }
      } else if (ExternalCallRecords.isFailedCall(timer) && !isListed) {
        StoredFailure failure = timer.requireProgress().requireLastFailure();
        shown =
            new Progress(
                record.timestamp(), progress.dueMs(), failure.attempts(), failure.message(), "");
      }
      return new Work(
          name,
          ParkedWorkEntry.shownKey(timer, record.offset()),
          work.senderType(),
          work.senderId(),
          work.command().type(),
          StoredValueFormatter.ofCommand(work.command()),
          shown);
    }

    /** Returns the item's progress with the given reason, and with the record's timestamp as its start time. */
    private Progress since(Record record, String reason) {
      return new Progress(
          record.timestamp(), progress.dueMs(), progress.attempts(), reason, progress.trace());
    }
  }
}
