package io.tidemark.machines.internal.core.messaging;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;

/**
 * A batch of messages between state machines, as the sending partition's leader transmits it to the
 * receiving partition's leader. It holds the oldest unacknowledged messages in order and without
 * gaps, so the receiver can detect duplicates from the last ID that it accepted (E3).
 *
 * @param cluster the sender's cluster ID, by which the receiver rejects messages from another
 *     cluster (E7)
 * @param type the name of the sending state machines' type
 * @param messages the serialized messages, each with the IDs of its sender and receiver
 * @param accepted the ID of the last message that the sending partition has accepted from the
 *     receiving partition, which acknowledges messages in the opposite direction
 */
public record Delivery(
    UUID cluster,
    PartitionId from,
    String type,
    List<ByteBuffer> messages,
    AcceptedMessageIds.LastAcceptedId accepted) {
  private static final int VERSION = 1;

  /** Returns the cluster ID, or a zero UUID if the metadata does not contain one yet. */
  static UUID clusterIdOf(MetadataImage image) {
    return image.clusterId() == null ? new UUID(0, 0) : image.clusterId();
  }

  public ByteBuffer encode() {
    int bytes =
        80 + type.length() + messages.stream().mapToInt(LengthPrefixedList::encodedSizeOf).sum();
    FieldWriter out = new FieldWriter(bytes).writeVarlong(VERSION);
    writeUuid(out, cluster);
    writeUuid(out, from.topicId());
    return out.writeVarlong(from.partition())
        .writeString(type)
        .writeList(messages, FieldWriter::writeBytes)
        .writeVarlong(accepted.epoch())
        .writeVarlong(accepted.offset())
        .toBuffer();
  }

  private static void writeUuid(FieldWriter out, UUID uuid) {
    out.writeVarlong(uuid.getMostSignificantBits()).writeVarlong(uuid.getLeastSignificantBits());
  }

  /**
   * Decodes a batch of messages that another partition's leader has sent.
   *
   * @throws IllegalArgumentException if the bytes are not a valid delivery
   */
  public static Delivery decode(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    NewerFormatException.checkVersion("delivery of messages", (int) in.readVarlong(), VERSION);
    return new Delivery(
        new UUID(in.readVarlong(), in.readVarlong()),
        new PartitionId(new UUID(in.readVarlong(), in.readVarlong()), (int) in.readVarlong()),
        in.readString(),
        in.readList(FieldReader::readBytes),
        new AcceptedMessageIds.LastAcceptedId((int) in.readVarlong(), in.readVarlong()));
  }
}
