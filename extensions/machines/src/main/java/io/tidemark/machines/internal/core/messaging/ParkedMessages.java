package io.tidemark.machines.internal.core.messaging;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import io.tidemark.machines.internal.core.model.MonotonicClusterTime;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.machines.internal.core.timers.MachineTimers;
import io.tidemark.machines.internal.core.timers.TimerIndexEntry;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Queues received messages whose handler has failed, so that they can be retried without blocking
 * the rest of the partition. Later messages between the same two state machines join the queue to
 * preserve their order (E6).
 *
 * <p>Timers are already durable and retried on failure, so each message is stored as a timer of the
 * receiving state machine. The timer's key contains the message's sequence number in the queue, and
 * its delay is infinite, so that it does not fire by itself. One further record per queue holds the
 * range of sequence numbers that are still queued. When a replica applies that record, it marks the
 * timer of the first message as due.
 *
 * <p>Invariant: only the first message of a queue can run or be discarded.
 */
public final class ParkedMessages {
  public static final char KIND = 'q';

  /**
   * The prefix of parked messages' timer keys. It is also the key under which the {@code
   * TimerCrashGuard} knows all received messages.
   */
  public static final String TIMER_KEY_PREFIX = ParkedWorkEntry.MESSAGE_KEY_PREFIX;

  /**
   * How many following messages are marked as due when a queue advances, so that their records are
   * read from the log together.
   */
  private static final int READ_AHEAD_MESSAGES = 64;

  /** The sequence numbers of a queue's messages; {@code end} is exclusive. */
  private record Range(long first, long end) {
    long size() {
      return end - first;
    }
  }

  /**
   * Identifies the queue of messages from one sender to one receiver.
   *
   * @param receiverId the receiver's ID
   * @param prefix the prefix of the queue's timer keys. It contains only a hash of the sender,
   *     whose ID may be too long for a key
   */
  private record QueueId(String receiverId, String prefix) {
    static QueueId of(ReceivedMessage message) {
      byte[] sender = (message.senderType() + "/" + message.envelope().senderId()).getBytes(UTF_8);
      String hash = Long.toHexString(UUID.nameUUIDFromBytes(sender).getLeastSignificantBits());
      return new QueueId(message.envelope().receiverId(), TIMER_KEY_PREFIX + "." + hash + ".");
    }

    static QueueId ofTimer(String receiverId, String timerKey) {
      return new QueueId(receiverId, timerKey.substring(0, timerKey.lastIndexOf('.') + 1));
    }

    ByteBuffer recordKey() {
      return MachineRecords.key(KIND, receiverId, prefix);
    }

    ByteBuffer timerRecordKey(long sequenceNumber) {
      return TimerRecord.recordKeyOf(receiverId, prefix + sequenceNumber);
    }
  }

  private record Change(long offset, Range range) {}

  private final MachineTimers timers;
  private final MonotonicClusterTime clusterTime;
  private final MemoryAccount memory;

  /** Stores each queue's range in the two numbers of a {@link StreamHead}. */
  private final StreamIndex queues;

  /** The latest uncommitted change of each queue. */
  private final Map<ByteBuffer, Change> uncommitted = new HashMap<>();

  private long size;

  public ParkedMessages(
      MachineTimers timers, MonotonicClusterTime clusterTime, MemoryAccount memory, UUID salt) {
    this.timers = timers;
    this.clusterTime = clusterTime;
    this.memory = memory;
    this.queues = new StreamIndex(salt);
  }

  /** Returns whether the timer with this key is a message. */
  public static boolean isMessageKey(String timerKey) {
    return timerKey.startsWith(TIMER_KEY_PREFIX);
  }

  /** Decodes the message that is stored in a timer's record. */
  public static ReceivedMessage read(TimerRecord timer) {
    FieldReader in = new FieldReader(timer.requireCommand().bytes());
    return new ReceivedMessage(
        in.readString(), in.readVarlong(), MessageEnvelope.read(in.remainingBytes()));
  }

  static long estimateBytes(MessageEnvelope envelope) {
    return estimateBytes(envelope.senderId(), envelope.receiverId(), envelope.payload());
  }

  /**
   * Returns an upper bound for the size of a parked message's records, which contain the receiver's
   * ID five times.
   */
  static long estimateBytes(String senderId, String receiverId, Payload payload) {
    long characters = senderId.length() + 5L * receiverId.length() + 2L * payload.type().length();
    return 1_024 + 3 * characters + payload.bytes().remaining();
  }

  /** Applies a queue's range record, which follows the queue's messages even in a compacted log. */
  public void apply(Record record) {
    uncommitted.computeIfPresent(
        record.requireKey(), (key, last) -> last.offset() == record.offset() ? null : last);
    size -= committedRange(record.requireKey()).size();
    if (record.value() == null) {
      queues.remove(record.requireKey());
    } else {
      FieldReader in = new FieldReader(record.value());
      Range range = new Range(in.readVarlong(), in.readVarlong());
      queues.put(record.requireKey(), new StreamHead(range.first(), range.end()));
      size += range.size();
      scheduleTimer(new QueueId(in.readString(), in.readString()).timerRecordKey(range.first()), 0);
    }
    memory.set(queues.bytes());
  }

  /**
   * Gives a message's timer a due time. Returns false if the timer is not committed or already has
   * one.
   */
  private boolean scheduleTimer(ByteBuffer key, long dueMs) {
    TimerIndexEntry indexEntry = timers.find(key);
    if (indexEntry == null || !indexEntry.isNeverDue()) {
      return false;
    }
    timers.reschedule(key, indexEntry, indexEntry.rescheduled(dueMs, 0));
    return true;
  }

  private Range committedRange(ByteBuffer key) {
    StreamHead head = queues.get(key);
    return head.offset() < 0 ? new Range(0, 0) : new Range(head.sequenceNr(), head.offset());
  }

  /**
   * Returns the sequence numbers of a queue's messages, taking uncommitted changes into account.
   */
  private Range latestRange(QueueId queueId) {
    ByteBuffer key = queueId.recordKey();
    Change last = uncommitted.get(key);
    return last == null ? committedRange(key) : last.range();
  }

  /** Returns whether an earlier message with the same sender and receiver is parked. */
  public boolean hasParkedPredecessor(ReceivedMessage message) {
    return (size > 0 || !uncommitted.isEmpty()) && latestRange(QueueId.of(message)).size() > 0;
  }

  /** Returns whether this timer is a message, but not the first of its queue. */
  public boolean isBehindEarlierMessage(String receiverId, String timerKey) {
    if (!isMessageKey(timerKey)) {
      return false;
    }
    QueueId queueId = QueueId.ofTimer(receiverId, timerKey);
    return !timerKey.equals(queueId.prefix() + latestRange(queueId).first());
  }

  /**
   * Stores a message at the end of the queue for its sender and receiver, by appending its timer
   * and the queue's new range.
   */
  public void park(
      ReceivedMessage message, Consumer<TimerRecord> appendTimer, ReplicatedStateLog log) {
    QueueId queueId = QueueId.of(message);
    Range range = latestRange(queueId);
    // Never reuse a sequence number, or a repeated discard request could hit another message.
    if (range.size() <= 0) {
      range = new Range(log.nextOffset(), log.nextOffset());
    }
    Payload stored =
        new Payload(
            message.envelope().payload().type(),
            new FieldWriter()
                .writeString(message.senderType())
                .writeVarlong(message.senderTopicHash())
                .writeRaw(message.envelope().encode())
                .toBuffer());
    MachineLogic.Timer timer =
        new MachineLogic.Timer(queueId.prefix() + range.end(), stored, Long.MAX_VALUE, -1);
    appendTimer.accept(new TimerRecord(queueId.receiverId(), timer, clusterTime.nowMs()));
    appendRange(queueId, new Range(range.first(), range.end() + 1), log);
  }

  /**
   * Removes the first message from its queue. The change must commit atomically with the tombstone
   * of that message's timer.
   */
  public void removeFirst(String receiverId, String timerKey, ReplicatedStateLog log) {
    QueueId queueId = QueueId.ofTimer(receiverId, timerKey);
    Range before = latestRange(queueId);
    appendRange(queueId, new Range(before.first() + 1, before.end()), log);
    int next = 1;
    while (next <= READ_AHEAD_MESSAGES
        && scheduleTimer(queueId.timerRecordKey(before.first() + next), clusterTime.nowMs())) {
      next++;
    }
  }

  /** Appends a queue's new range of sequence numbers, or a tombstone if the queue is empty. */
  private void appendRange(QueueId queueId, Range range, ReplicatedStateLog log) {
    FieldWriter out = new FieldWriter().writeVarlong(range.first()).writeVarlong(range.end());
    ByteBuffer value =
        range.size() == 0
            ? null
            : out.writeString(queueId.receiverId()).writeString(queueId.prefix()).toBuffer();
    uncommitted.put(
        queueId.recordKey(),
        new Change(log.append(queueId.recordKey(), value, List.of(), null), range));
  }

  public void stepDown() {
    uncommitted.clear();
  }

  /** Returns the number of committed messages in all queues. */
  public long size() {
    return size;
  }

  public void writeCheckpoint(CheckpointWriter out) {
    out.addIndex(queues);
    out.fields.writeVarlong(size);
  }

  public void readCheckpoint(CheckpointReader in) {
    in.readIndex(queues);
    size = in.fields.readVarlong();
    memory.set(queues.bytes());
  }
}
