package io.tidemark.machines.internal.core.messaging;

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
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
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
  private static final int GUARANTEED_BACKLOG = 1_000;

  private static final int OVERCOMMIT_DIVISOR = 3;

  /**
   * A pending message. {@code senderHash} and {@code receiverHash} are hash codes of state machine
   * IDs.
   */
  record Entry(long offset, int senderHash, int receiverHash, int bytes, long sentMs) {}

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

    List<Queue<Entry>> queues() {
      return queues;
    }

    /** Queues the message, and returns the number of the receiving partition. */
    private int add(Entry entry) {
      int partition = MachineCall.partitionOfHash(entry.receiverHash(), queues.size());
      queues.get(partition).add(entry);
      return partition;
    }

    /**
     * Redistributes the messages over this many queues. A type's partition count is unknown until
     * the type starts, and can change if the type is removed and recreated.
     */
    void repartition(int partitionCount) {
      if (partitionCount != queues.size()) {
        Stream<Entry> all = queues.stream().flatMap(Queue::stream);
        queues = Stream.<Queue<Entry>>generate(LinkedList::new).limit(partitionCount).toList();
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

  static ByteBuffer keyOf(String receiverType) {
    return MachineRecords.key(KIND, "", receiverType);
  }

  /**
   * Returns whether the record holds a message, rather than an acknowledgement with the same key.
   */
  public static boolean isMessage(Record record) {
    return record.headers().get(0).key().equals(KeepFromHeader.KEEP_ALL);
  }

  /**
   * Returns the queues of the receiving type that the record key names, creating them if necessary.
   */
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

  /**
   * Applies a committed record, which either adds a message or removes acknowledged or discarded
   * messages.
   */
  public void apply(Record record) {
    Target target = targetOf(record.requireKey());
    if (isMessage(record)) {
      add(target, record);
      return;
    }
    List<Long> firstPendingOffsets =
        new FieldReader(record.requireValue()).readList(FieldReader::readVarlong);
    target.repartition(firstPendingOffsets.size());
    for (int i = 0; i < firstPendingOffsets.size(); i++) {
      removeBelow(target.queues.get(i), firstPendingOffsets.get(i));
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
            envelope.senderId().hashCode(),
            envelope.receiverId().hashCode(),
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
  void appendAcknowledgement(Target target, long appliedOffset, ReplicatedStateLog log) {
    List<Long> firstPendingOffsets =
        target.queues.stream()
            .map(it -> it.isEmpty() ? appliedOffset : it.peek().offset())
            .toList();
    appendFirstPendingOffsets(target, firstPendingOffsets, log);
    log.endGroup();
  }

  /**
   * Appends a record that removes each receiving partition's messages below its offset in {@code
   * firstPendingOffsets}, and returns the record's offset.
   */
  static long appendFirstPendingOffsets(
      Target target, List<Long> firstPendingOffsets, ReplicatedStateLog log) {
    return log.append(
        keyOf(target.type),
        new FieldWriter().writeList(firstPendingOffsets, FieldWriter::writeVarlong).toBuffer(),
        List.of(KeepFromHeader.header(Collections.min(firstPendingOffsets))),
        null);
  }

  /** Fails with {@code MEMORY_FULL} unless there is memory to track this many more messages. */
  void requireMemory(long additionalMessages) {
    if (!memory.hasRoom(ENTRY_BYTES * additionalMessages)) {
      throw new MachineFailure(
          ErrorCode.MEMORY_FULL,
          "its partition has %s pending messages, and %s"
              .formatted(size, memory.rejectionMessage()));
    }
  }

  /**
   * Throws before a backlog caused by timers and messages exhausts the heap. Unlike client
   * commands, these may exceed the memory limit by a third, because they must run to free memory.
   */
  public void requireBelowHardMemoryLimit(long backlog, String backlogKind) {
    if (backlog >= GUARANTEED_BACKLOG && !memory.hasRoom(-memory.limit() / OVERCOMMIT_DIVISOR)) {
      throw new MachineFailure(
          ErrorCode.MEMORY_FULL,
          "its partition has %s %s messages, and %s"
              .formatted(backlog, backlogKind, memory.rejectionMessage()));
    }
  }

  /**
   * Maps the offsets of a state machine's pending messages to their receiving types. The result may
   * include messages from another state machine whose ID has the same hash.
   */
  public Map<Long, String> findSentBy(String machineId, int maxMessages) {
    Map<Long, String> typesByOffset = new TreeMap<>();
    for (Target target : targets()) {
      target.queues.stream()
          .flatMap(Queue::stream)
          .filter(it -> it.senderHash() == machineId.hashCode())
          .limit((long) maxMessages - typesByOffset.size())
          .forEach(it -> typesByOffset.put(it.offset(), target.type));
    }
    return typesByOffset;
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
    out.fields.writeVarlong(targets.size());
    for (Target target : targets()) {
      out.fields.writeString(target.type);
      List<Entry> entries =
          target.queues.stream()
              .flatMap(Queue::stream)
              .sorted(Comparator.comparingLong(Entry::offset))
              .toList();
      out.bulk.writeList(
          entries,
          (to, it) ->
              to.writeVarlong(it.offset())
                  .writeVarlong(it.senderHash())
                  .writeVarlong(it.receiverHash())
                  .writeVarlong(it.bytes())
                  .writeVarlong(it.sentMs()));
    }
  }

  public void readCheckpoint(CheckpointReader in) {
    for (long remaining = in.fields.readVarlong(); remaining > 0; remaining--) {
      Target target = targetOf(keyOf(in.fields.readString()));
      in.readBulkList(
          memory,
          it -> {
            target.add(
                new Entry(
                    it.readVarlong(),
                    (int) it.readVarlong(),
                    (int) it.readVarlong(),
                    (int) it.readVarlong(),
                    it.readVarlong()));
            size++;
            memory.add(ENTRY_BYTES);
          });
    }
  }
}
