package io.tidemark.machines.internal.core;

import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machines.internal.core.call.StoredFailure;
import io.tidemark.machines.internal.core.messaging.MessageSender;
import io.tidemark.machines.internal.core.messaging.ParkedMessages;
import io.tidemark.machines.internal.core.messaging.PendingMessages;
import io.tidemark.machines.internal.core.model.ExternalCallRecords;
import io.tidemark.machines.internal.core.model.MachineView.Progress;
import io.tidemark.machines.internal.core.model.MachineView.Work;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.StoredValueFormatter;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.machines.internal.core.timers.MachineTimers;
import io.tidemark.machines.internal.core.timers.StoredWork;
import io.tidemark.machines.internal.core.timers.TimerIndexEntry;
import io.tidemark.machines.internal.core.timers.TimerScheduler;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the unfinished timers, external calls and messages of one state machine, so that an
 * operator can see what it is waiting for (E15). The leader's indexes contain only hashes of IDs,
 * so the search returns candidates that must be confirmed by reading their log records.
 */
record PendingWorkSearch(
    MachineTimers timers,
    TimerScheduler scheduler,
    PendingMessages outgoing,
    MessageSender sender,
    ReplicatedStateLog log) {
  /**
   * Returns up to {@code maxCandidates} items that may belong to the state machine, with failed
   * work first and otherwise in log order.
   */
  Queue<Candidate> find(String machineId, int maxCandidates) {
    NavigableSet<Candidate> candidates =
        new TreeSet<>(
            Comparator.comparing((Candidate it) -> it.progress().attempts() == 0)
                .thenComparingLong(Candidate::offset));
    Map<String, String> stallReasons = sender.status(0).waiting();
    outgoing
        .findSentBy(machineId, maxCandidates)
        .forEach(
            (offset, type) ->
                candidates.add(
                    new Candidate(
                        offset,
                        type,
                        Progress.waiting(stallReasons.getOrDefault(type, "")),
                        false,
                        false)));
    scheduler.parked.prefer(machineId);
    timers.forEachOf(
        machineId,
        it -> {
          candidates.add(candidateOf(it));
          if (candidates.size() > maxCandidates) {
            candidates.pollLast();
          }
        });
    return new ArrayDeque<>(candidates);
  }

  /**
   * Returns what the leader knows about an entry of the timer index, with the due time converted to
   * wall-clock time.
   */
  Candidate candidateOf(TimerIndexEntry entry) {
    long waitMs = entry.dueMs() - scheduler.nowMs(entry.kind());
    long dueMs = waitMs > 0 && !entry.isNeverDue() ? log.timestamp() + waitMs : -1;
    return new Candidate(
        entry.offset(),
        null,
        scheduler.parked.progressOf(entry, dueMs),
        entry.isNeverDue(),
        scheduler.parked.isListed(entry));
  }

  /**
   * What is known about a pending item before its record is read.
   *
   * @param receiverType the receiving type of an outgoing message, or null for work that is stored
   *     as a timer
   * @param isListed whether the item is in the leader's list of parked work, so that {@code
   *     progress} contains the reason for its latest failure
   */
  record Candidate(
      long offset,
      @Nullable String receiverType,
      Progress progress,
      boolean isNeverDue,
      boolean isListed) {
    /**
     * Describes the item, unless it belongs to another state machine whose ID has the same hash.
     *
     * @param record the item's log record, or null if the record is unreadable
     */
    Optional<Work> describe(String machineId, @Nullable Record record) {
      if (record == null) {
        return Optional.of(
            new Work(
                "unreadable record at offset " + offset,
                /* key= */ "",
                /* otherType= */ "",
                /* otherId= */ "",
                /* type= */ "",
                /* value= */ "",
                progress));
      }
      if (receiverType != null) {
        MessageEnvelope envelope = MessageEnvelope.read(record.requireValue());
        Payload payload = envelope.payload();
        return Optional.of(
                new Work(
                    "message to",
                    "",
                    receiverType,
                    envelope.receiverId(),
                    payload.type(),
                    StoredValueFormatter.formatCommand(payload),
                    progressSince(record, progress.reason())))
            .filter(work -> envelope.senderId().equals(machineId));
      }
      TimerRecord timer = TimerRecord.read(record.requireValue());
      return timer.machineId().equals(machineId)
          ? Optional.of(describe(timer, record))
          : Optional.empty();
    }

    /** Describes a timer, or an external call or failed message that is stored as a timer. */
    private Work describe(TimerRecord timer, Record record) {
      String key = timer.timer().key();
      StoredWork work = StoredWork.of(timer);
      String name = (StoredWork.kindOf(key) + " " + StoredWork.labelOf(key)).strip();
      Progress shownProgress = progressSince(record, progress.reason());
      if (ParkedMessages.isMessageKey(key)) {
        name = "message from";
        if (isNeverDue) {
          shownProgress = progressSince(record, "it waits behind a parked message");
        }
      } else if (ExternalCallRecords.isFailedCall(timer) && !isListed) {
        StoredFailure failure = timer.requireProgress().requireLastFailure();
        shownProgress =
            new Progress(
                record.timestamp(), progress.dueMs(), failure.attempts(), failure.message(), "");
      }
      return new Work(
          name,
          ParkedWorkEntry.displayKey(timer, record.offset()),
          work.senderType(),
          work.senderId(),
          work.command().type(),
          StoredValueFormatter.formatCommand(work.command()),
          shownProgress);
    }

    /**
     * Returns the item's progress with the given reason, and with the record's timestamp as its
     * start time.
     */
    private Progress progressSince(Record record, String reason) {
      return new Progress(
          record.timestamp(), progress.dueMs(), progress.attempts(), reason, progress.trace());
    }
  }
}
