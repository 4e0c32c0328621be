package io.tidemark.machine.internal.core.messaging;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MessageEnvelope;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Tracks the messages that a partition's state machines have sent but whose receivers have not
 * acknowledged them. Every replica keeps this index, so a new leader can resume delivery. The
 * message bodies stay in the log.
 *
 * <p>Delivered messages are removed from the log without a tombstone for each. All messages to one
 * state machine type share a record key, but have a header that keeps compaction from replacing one
 * with the next. From time to time, the leader appends a record with the same key that names the
 * offset of the oldest unacknowledged message. Compaction then removes the messages below that
 * offset (E4).
 */
public final class PendingMessages {
  public static final char KIND = 'm';

  /**
   * These headers keep a message from superseding earlier ones during compaction, and allow it to
   * be read by offset.
   */
  static final List<Header> HEADERS = new StreamLinkHeader(-1, 0).headers(0);

  /** The heap size of an entry, including its queue node. */
  private static final int ENTRY_BYTES = 64;

  /**
   * Below this backlog, timers and messages may add further messages even if memory is full,
   * because so few are not the cause of the shortage.
   */
  private static final int ASSURED_BACKLOG = 1_000;

  private static final int OVERDRAFT_FRACTION = 3;

  /** A pending message. {@code from} and {@code to} are hash codes of state machine IDs. */
  record Entry(long offset, int from, int to, int bytes, long sentMs) {}

  /** The messages to one type. */
  @SuppressWarnings("JdkObsolete")
  static final class Target {
    final String type;

    /**
     * One queue per receiving partition, oldest message first. Linked lists leave no large array
     * behind once a backlog has drained.
     */
    private List<Queue<Entry>> queues = List.of(new LinkedList<>());

    private Target(String type) {
      this.type = type;
    }

List<Queue<Entry>> queues() { return queues; }

    /** Queues the message, and returns the number of the receiving partition. */
    private int add(Entry entry) {
      int partition = MachineCall.partitionOfHash(entry.to(), queues.size());
      queues.get(partition).add(entry);
      return partition;
    }

    /**
     * Redistributes the messages over this many queues. A type's partition count is unknown until
     * the type starts, and can change if the type is removed and recreated.
     */
    void spreadOver(int partitions) {
      if (partitions != queues.size()) {
        Stream<Entry> all = queues.stream().flatMap(Queue::stream);
        queues = Stream.<Queue<Entry>>generate(LinkedList::new).limit(partitions).toList();
        all.sorted(Comparator.comparingLong(Entry::offset)).forEachOrdered(this::add);
      }
    }
  }

  private final Map<ByteBuffer, Target> targets = new LinkedHashMap<>();
  private final MemoryAccount memory;
  private long size;

  public PendingMessages(MemoryAccount memory) {
    this.memory = memory;
  }

  static ByteBuffer keyOf(String type) {
    return MachineRecords.key(KIND, "", type);
  }

  /** Returns whether the record holds a message, rather than an acknowledgement with the same key. */
  public static boolean isMessage(Record record) {
    return record.headers().get(0).key().equals(KeepFromHeader.KEEP_ALL);
  }

  /** Returns the queues of the receiving type that the record key names, creating them if necessary. */
  Target targetOf(ByteBuffer key) {
    Target target = targets.get(key);
    if (target == null) {
      target = new Target(MachineRecords.nameOf(key));
      targets.put(keyOf(target.type), target);
    }
    return target;
  }

  Collection<Target> targets() {
    return targets.values();
  }

  /** Applies a committed record, which either adds a message or removes acknowledged or discarded messages. */
  public void apply(Record record) {
    Target target = targetOf(record.requireKey());
    if (isMessage(record)) {
      add(target, record);
      return;
    }
    List<Long> firsts = new FieldReader(record.requireValue()).list(FieldReader::number);
    target.spreadOver(firsts.size());
    for (int i = 0; i < firsts.size(); i++) {
      removeBelow(target.queues.get(i), firsts.get(i));
    }
  }

  /** Indexes a committed message, and returns the number of the receiving partition. */
  int add(Target target, Record message) {
    MessageEnvelope envelope = MessageEnvelope.read(message.requireValue());
    int bytes = message.requireValue().remaining();
    size++;
    memory.add(ENTRY_BYTES);
    return target.add(
        new Entry(
            message.offset(),
            envelope.from().hashCode(),
            envelope.to().hashCode(),
            bytes,
            message.timestamp()));
  }

  /**
   * Forgets messages that their receiver has committed. A leader may do so before it has logged the
   * acknowledgement.
   */
  void removeBelow(Queue<Entry> queue, long offset) {
    while (!queue.isEmpty() && queue.peek().offset() < offset) {
      queue.remove();
      size--;
    }
    memory.set(size * ENTRY_BYTES);
  }

  /** Appends the offset of the oldest pending message for each receiving partition. */
  void appendAcknowledgement(Target target, long applied, ReplicatedStateLog log) {
    List<Long> firsts =
        target.queues.stream().map(it -> it.isEmpty() ? applied : it.peek().offset()).toList();
    appendFirsts(target, firsts, log);
    log.endGroup();
  }

  /**
   * Appends a record that removes each receiving partition's messages below its offset in {@code
   * firsts}, and returns the record's offset.
   */
  static long appendFirsts(Target target, List<Long> firsts, ReplicatedStateLog log) {
    return log.append(
        keyOf(target.type),
        new FieldWriter().list(firsts, FieldWriter::number).toBuffer(),
        List.of(KeepFromHeader.header(Collections.min(firsts))),
        null);
  }

  /** Fails with {@code MEMORY_FULL} unless there is memory to track this many more messages. */
  void requireRoom(long more) {
    if (!memory.hasRoom(ENTRY_BYTES * more)) {
      throw new MachineFailure(
          ErrorCode.MEMORY_FULL,
          "its partition has %s pending messages, and %s".formatted(size, memory.refusal()));
    }
  }

  /**
   * Throws before a backlog caused by timers and messages exhausts the heap. Unlike client
   * commands, these may exceed the memory limit by a third, because they must run to free memory.
   */
  public void requireOverdraft(long backlog, String what) {
    if (backlog >= ASSURED_BACKLOG && !memory.hasRoom(-memory.limit() / OVERDRAFT_FRACTION)) {
      throw new MachineFailure(
          ErrorCode.MEMORY_FULL,
          "its partition has %s %s messages, and %s".formatted(backlog, what, memory.refusal()));
    }
  }

  /**
   * Maps the offsets of a state machine's pending messages to their receiving types. The result may
   * include messages from another state machine whose ID has the same hash.
   */
  public Map<Long, String> sentBy(String id, int max) {
    Map<Long, String> found = new TreeMap<>();
    for (Target target : targets()) {
      target.queues.stream()
          .flatMap(Queue::stream)
          .filter(it -> it.from() == id.hashCode())
          .limit((long) max - found.size())
          .forEach(it -> found.put(it.offset(), target.type));
    }
    return found;
  }

  long oldestAgeMs(long nowMs) {
    return targets().stream()
        .flatMap(it -> it.queues.stream())
        .mapToLong(it -> it.isEmpty() ? 0 : nowMs - it.peek().sentMs())
        .reduce(0, Math::max);
  }

  public long size() {
    return size;
  }

  public void writeCheckpoint(CheckpointWriter out) {
    out.fields.number(targets.size());
    for (Target target : targets()) {
      out.fields.text(target.type);
      List<Entry> entries =
          target.queues.stream()
              .flatMap(Queue::stream)
              .sorted(Comparator.comparingLong(Entry::offset))
              .toList();
      out.bulk.list(
          entries,
          (to, it) ->
              to.number(it.offset())
                  .number(it.from())
                  .number(it.to())
                  .number(it.bytes())
                  .number(it.sentMs()));
    }
  }

  public void readCheckpoint(CheckpointReader in) {
    for (long left = in.fields.number(); left > 0; left--) {
      Target target = targetOf(keyOf(in.fields.text()));
      in.readBulkList(
          memory,
          it -> {
            target.add(
                new Entry(
                    it.number(),
                    (int) it.number(),
                    (int) it.number(),
                    (int) it.number(),
                    it.number()));
            size++;
            memory.add(ENTRY_BYTES);
          });
    }
  }
}
