package io.tidemark.machines.internal.core.messaging;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Deduplicates the messages that a partition's state machines receive from other state machines.
 * Senders retry until they get an acknowledgement, but always send in order, so it is enough to
 * remember the ID of the last message accepted from each sending partition (E3). These IDs are
 * stored in the log, and so survive a failover.
 */
public final class AcceptedMessageIds {
  public static final char KIND = 'a';

  /**
   * A message's ID: the leader epoch and the offset of its record in the sender's log. IDs are
   * ordered by epoch first, because offsets are reused if the sender's log loses its tail.
   */
  public record LastAcceptedId(int epoch, long offset) {
    public static final LastAcceptedId NONE = new LastAcceptedId(-1, -1);
  }

  private final Map<PartitionId, LastAcceptedId> lastBySender = new LinkedHashMap<>();

  private static ByteBuffer keyOf(PartitionId senderPartition) {
    return MachineRecords.key(
        KIND, "", senderPartition.topicId() + "/" + senderPartition.partition());
  }

  public void apply(Record record) {
    String[] keyParts = MachineRecords.nameOf(record.requireKey()).split("/", 2);
    PartitionId senderPartition =
        new PartitionId(UUID.fromString(keyParts[0]), Integer.parseInt(keyParts[1]));
    if (record.value() == null) {
      lastBySender.remove(senderPartition);
    } else {
      FieldReader in = new FieldReader(record.value());
      lastBySender.put(
          senderPartition, new LastAcceptedId((int) in.readVarlong(), in.readVarlong()));
    }
  }

  /**
   * Returns a copy for a leader's uncommitted changes, which is dropped when the leader steps down.
   */
  AcceptedMessageIds copy() {
    AcceptedMessageIds copy = new AcceptedMessageIds();
    copy.lastBySender.putAll(lastBySender);
    return copy;
  }

  LastAcceptedId lastAcceptedFrom(PartitionId senderPartition) {
    return lastBySender.getOrDefault(senderPartition, LastAcceptedId.NONE);
  }

  /**
   * Returns whether this message, or a later one from the same partition, has already been
   * accepted.
   */
  boolean isDuplicate(PartitionId senderPartition, MessageEnvelope envelope) {
    LastAcceptedId lastAccepted = lastBySender.get(senderPartition);
    if (lastAccepted == null) {
      return false;
    }
    if (envelope.leaderEpoch() != lastAccepted.epoch()) {
      return envelope.leaderEpoch() < lastAccepted.epoch();
    }
    return envelope.offset() <= lastAccepted.offset();
  }

  /**
   * Makes this message the last one accepted from the sending partition, and appends its ID to the
   * log.
   */
  void append(PartitionId senderPartition, MessageEnvelope last, ReplicatedStateLog log) {
    lastBySender.put(senderPartition, new LastAcceptedId(last.leaderEpoch(), last.offset()));
    ByteBuffer value =
        new FieldWriter().writeVarlong(last.leaderEpoch()).writeVarlong(last.offset()).toBuffer();
    log.append(keyOf(senderPartition), value, List.of(), null);
  }

  /**
   * Forgets senders whose topic was deleted. That cannot admit duplicates, because every later
   * leader also knows of the deletion and rejects the topic's messages.
   */
  void removeDeletedSenders(MetadataImage image, ReplicatedStateLog log) {
    for (PartitionId senderPartition :
        lastBySender.keySet().stream().filter(image::isDeleted).toList()) {
      lastBySender.remove(senderPartition);
      log.append(keyOf(senderPartition), null, List.of(), null);
      log.endGroup();
    }
  }

  public void writeCheckpoint(CheckpointWriter out) {
    out.fields.writeVarlong(lastBySender.size());
    lastBySender.forEach(
        (senderPartition, last) ->
            out.fields
                .writeString(senderPartition.topicId().toString())
                .writeVarlong(senderPartition.partition())
                .writeVarlong(last.epoch())
                .writeVarlong(last.offset()));
  }

  public void readCheckpoint(CheckpointReader in) {
    in.fields.readList(
        it ->
            lastBySender.put(
                new PartitionId(UUID.fromString(it.readString()), (int) it.readVarlong()),
                new LastAcceptedId((int) it.readVarlong(), it.readVarlong())));
  }
}
