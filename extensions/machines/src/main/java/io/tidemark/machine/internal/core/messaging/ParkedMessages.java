package io.tidemark.machine.internal.core.messaging;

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
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MessageEnvelope;
import io.tidemark.machine.internal.core.model.MonotonicClusterTime;
import io.tidemark.machine.internal.core.model.ParkedWorkEntry;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.machine.internal.core.timers.MachineTimers;
import io.tidemark.machine.internal.core.timers.TimerIndexEntry;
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
  public static final String NAME = ParkedWorkEntry.MESSAGE_KEY_PREFIX;

  /**
   * How many following messages are marked as due when a queue advances, so that their records are
   * read from the log together.
   */
  private static final int WOKEN = 64;

  /** The sequence numbers of a queue's messages; {@code end} is exclusive. */
  private record Range(long first, long end) {
    long size() {
      return end - first;
    }
  }

  /**
   * Identifies the queue of messages from one sender to one receiver.
   *
   * @param id the receiver's ID
   * @param prefix the prefix of the queue's timer keys. It contains only a hash of the sender,
   *     whose ID may be too long for a key
   */
  private record Pair(String id, String prefix) {
    static Pair of(ReceivedMessage message) {
      byte[] sender = (message.type() + "/" + message.envelope().from()).getBytes(UTF_8);
      String hash = Long.toHexString(UUID.nameUUIDFromBytes(sender).getLeastSignificantBits());
      return new Pair(message.envelope().to(), NAME + "." + hash + ".");
    }

    static Pair ofTimer(String id, String key) {
      return new Pair(id, key.substring(0, key.lastIndexOf('.') + 1));
    }

    ByteBuffer key() {
      return MachineRecords.key(KIND, id, prefix);
    }

    ByteBuffer timerKey(long number) {
      return TimerRecord.keyOf(id, prefix + number);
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
  public static boolean isKey(String key) {
    return key.startsWith(NAME);
  }

  /** Decodes the message that is stored in a timer's record. */
  public static ReceivedMessage read(TimerRecord timer) {
    FieldReader in = new FieldReader(timer.requireCommand().bytes());
    return new ReceivedMessage(in.text(), in.number(), MessageEnvelope.read(in.rest()));
  }

  static long bytesOf(MessageEnvelope envelope) {
    return bytesOf(envelope.from(), envelope.to(), envelope.payload());
  }

  /**
   * Returns an upper bound for the size of a parked message's records, which contain the receiver's
   * ID five times.
   */
  static long bytesOf(String from, String to, Payload payload) {
    long characters = from.length() + 5L * to.length() + 2L * payload.type().length();
    return 1_024 + 3 * characters + payload.bytes().remaining();
  }

  /** Applies a queue's range record, which follows the queue's messages even in a compacted log. */
  public void apply(Record record) {
    uncommitted.computeIfPresent(
        record.requireKey(), (key, last) -> last.offset() == record.offset() ? null : last);
    size -= committed(record.requireKey()).size();
    if (record.value() == null) {
      queues.remove(record.requireKey());
    } else {
      FieldReader in = new FieldReader(record.value());
      Range range = new Range(in.number(), in.number());
      queues.put(record.requireKey(), new StreamHead(range.first(), range.end()));
      size += range.size();
      wake(new Pair(in.text(), in.text()).timerKey(range.first()), 0);
    }
    memory.set(queues.bytes());
  }

  /**
   * Gives a message's timer a due time. Returns false if the timer is not committed or already has
   * one.
   */
  private boolean wake(ByteBuffer key, long atMs) {
    TimerIndexEntry due = timers.find(key);
    if (due == null || !due.isEndless()) { return false; }
timers.move(key, due, due.movedTo(atMs, 0));
return true;
  }

  private Range committed(ByteBuffer key) {
    StreamHead head = queues.get(key);
    return head.offset() < 0 ? new Range(0, 0) : new Range(head.number(), head.offset());
  }

  /** Returns the sequence numbers of a queue's messages, taking uncommitted changes into account. */
  private Range newest(Pair pair) {
    ByteBuffer key = pair.key();
    Change last = uncommitted.get(key);
    return last == null ? committed(key) : last.range();
  }

  /** Returns whether an earlier message with the same sender and receiver is parked. */
  public boolean holdsUp(ReceivedMessage message) {
    return (size > 0 || !uncommitted.isEmpty()) && newest(Pair.of(message)).size() > 0;
  }

  /** Returns whether this timer is a message, but not the first of its queue. */
  public boolean isBehind(String id, String key) {
    if (!isKey(key)) {
      return false;
    }
    Pair pair = Pair.ofTimer(id, key);
    return !key.equals(pair.prefix() + newest(pair).first());
  }

  /** Stores a message at the end of the queue for its sender and receiver, by appending its timer and the queue's new range. */
  public void park(
      ReceivedMessage message, Consumer<TimerRecord> appendTimer, ReplicatedStateLog log) {
    Pair pair = Pair.of(message);
    Range range = newest(pair);
    // Never reuse a sequence number, or a repeated discard request could hit another message.
    if (range.size() <= 0) { range = new Range(log.nextOffset(), log.nextOffset()); }
    Payload stored =
        new Payload(
            message.envelope().payload().type(),
            new FieldWriter()
                .text(message.type())
                .number(message.asker())
                .rest(message.envelope().value())
                .toBuffer());
    MachineLogic.Timer timer =
        new MachineLogic.Timer(pair.prefix() + range.end(), stored, Long.MAX_VALUE, -1);
    appendTimer.accept(new TimerRecord(pair.id(), timer, clusterTime.read()));
    append(pair, new Range(range.first(), range.end() + 1), log);
  }

  /**
   * Removes the first message from its queue. The change must commit atomically with the tombstone
   * of that message's timer.
   */
  public void removeFirst(String id, String key, ReplicatedStateLog log) {
    Pair pair = Pair.ofTimer(id, key);
    Range before = newest(pair);
    append(pair, new Range(before.first() + 1, before.end()), log);
    int next = 1;
    while (next <= WOKEN && wake(pair.timerKey(before.first() + next), clusterTime.read())) {
      next++;
    }
  }

  /** Appends a queue's new range of sequence numbers, or a tombstone if the queue is empty. */
  private void append(Pair pair, Range range, ReplicatedStateLog log) {
    FieldWriter out = new FieldWriter().number(range.first()).number(range.end());
    ByteBuffer value =
        range.size() == 0 ? null : out.text(pair.id()).text(pair.prefix()).toBuffer();
    uncommitted.put(pair.key(), new Change(log.append(pair.key(), value, List.of(), null), range));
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
    out.fields.number(size);
  }

  public void readCheckpoint(CheckpointReader in) {
    in.readIndex(queues);
    size = in.fields.number();
    memory.set(queues.bytes());
  }
}
