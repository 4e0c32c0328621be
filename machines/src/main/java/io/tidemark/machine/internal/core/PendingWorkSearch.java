package io.tidemark.machine.internal.core;

import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machine.internal.core.messaging.MessageSender;
import io.tidemark.machine.internal.core.messaging.ParkedMessages;
import io.tidemark.machine.internal.core.messaging.PendingMessages;
import io.tidemark.machine.internal.core.messaging.ReceivedMessage;
import io.tidemark.machine.internal.core.model.MachineView.Progress;
import io.tidemark.machine.internal.core.model.MachineView.Work;
import io.tidemark.machine.internal.core.model.MessageEnvelope;
import io.tidemark.machine.internal.core.model.ParkedWorkEntry;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.ResultCommand;
import io.tidemark.machine.internal.core.model.StoredValueFormatter;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.machine.internal.core.timers.MachineTimers;
import io.tidemark.machine.internal.core.timers.TimerScheduler;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeSet;

/** Finds the committed timers, calls and messages of one machine on a leader (E15). */
record PendingWorkSearch(
    MachineTimers timers,
    TimerScheduler due,
    PendingMessages outgoing,
    MessageSender sender,
    ReplicatedStateLog log) {
  /** Returns the parked work first, and then the oldest. */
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
                        new Progress(-1, -1, 0, waiting.getOrDefault(type, ""), ""),
                        false)));
    due.parked.prefer(id);
    timers.forEachOf(
        id,
        it -> {
          long waitMs = it.atMs() - due.nowMs(it.kind());
          long dueMs = waitMs > 0 && !it.isEndless() ? log.timestamp() + waitMs : -1;
          first.add(
              new Candidate(it.offset(), null, due.parked.progressOf(it, dueMs), it.isEndless()));
          if (first.size() > max) {
            first.pollLast();
          }
        });
    return new ArrayDeque<>(first);
  }

  /**
   * What the heap has of some work.
   *
   * @param target the receiving type of a sent message; null for all that is stored as a timer
   */
  record Candidate(long offset, String target, Progress progress, boolean isEndless) {
    /**
     * Returns nothing for the work of another machine, whose ID has the same hash.
     *
     * @param record null if it cannot be read
     */
    Optional<Work> describe(String id, Record record) {
      if (record == null) {
        return Optional.of(
            new Work("unreadable record at offset " + offset, "", "", "", "", "", progress));
      }
      if (target != null) {
        MessageEnvelope sent = MessageEnvelope.read(record.value());
        Payload it = sent.payload();
        return Optional.of(
                new Work(
                    "message to",
                    "",
                    target,
                    sent.to(),
                    it.type(),
                    textOf(it),
                    since(record, progress.reason())))
            .filter(work -> sent.from().equals(id));
      }
      TimerRecord timer = TimerRecord.read(record.value());
      return timer.id().equals(id) ? Optional.of(describe(timer, record)) : Optional.empty();
    }

    private Work describe(TimerRecord timer, Record record) {
      String key = ParkedWorkEntry.shownKey(timer, offset);
      if (ParkedMessages.isKey(key)) {
        ReceivedMessage message = ParkedMessages.read(timer);
        Payload it = message.envelope().payload();
        String reason = isEndless ? "it waits behind a parked message" : progress.reason();
        return new Work(
            "message from",
            key,
            message.type(),
            message.envelope().from(),
            it.type(),
            textOf(it),
            since(record, reason));
      }
      Payload it = timer.timer().command();
      return new Work(
          ParkedWorkEntry.nameOf(key),
          key,
          "",
          "",
          it.type(),
          textOf(it),
          since(record, progress.reason()));
    }

    private Progress since(Record record, String reason) {
      return new Progress(
          record.timestamp(), progress.dueMs(), progress.attempts(), reason, progress.trace());
    }

    private static String textOf(Payload command) {
      if (!ResultCommand.isOne(command)) {
        return StoredValueFormatter.of(command.bytes());
      }
      ResultCommand it = ResultCommand.of(command);
      String reply =
          it.isFailure()
              ? it.failure().summary()
              : it.reply().type() + " " + StoredValueFormatter.of(it.reply().bytes());
      return StoredValueFormatter.of(it.request().bytes()) + " -> " + reply.strip();
    }
  }
}
