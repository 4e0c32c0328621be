package io.tidemark.internal.wire;

import org.jspecify.annotations.Nullable;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.EarlierProducers;
import io.tidemark.internal.format.StreamPage;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.protocol.replica.CompactResponse;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.protocol.replica.DeleteRecordsResponse;
import io.tidemark.internal.protocol.replica.FetchProducerIdsRequest;
import io.tidemark.internal.protocol.replica.FetchProducerIdsResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.AbortedTransaction;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.FetchResponse.Diverging;
import io.tidemark.internal.protocol.replica.FetchSnapshotRequest;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.PushHighWatermarkRequest;
import io.tidemark.internal.protocol.replica.PushHighWatermarkResponse;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.protocol.replica.WakeFollowerRequest;
import io.tidemark.internal.protocol.replica.WakeFollowerResponse;
import io.tidemark.internal.record.encoding.ExtensibleFields;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Writes and reads the fields of requests to replicas and their responses, such as produce and
 * fetch, in a fixed order and big-endian. The rarer messages about transactions are encoded as CBOR
 * instead (see {@link WireCodec}). Record batches are not fields; {@link DataMessageCodec} appends
 * them unchanged.
 *
 * <p>Add new fields only at the end of a message, where older releases skip them (see {@link
 * io.tidemark.internal.record.encoding.ExtensibleFields}).
 */
final class WireFormat {
  static final ByteBuffer NOTHING = ByteBuffer.allocate(0).asReadOnlyBuffer();

  private static final byte CONSUMER = 0;
  private static final byte FOLLOWER = 1;

  private WireFormat() {}

  static void put(ByteBuffer out, FetchRequest r) {
    if (r.fetcher() instanceof Fetcher.Follower follower) {
      put(out.put(FOLLOWER), follower);
    } else if (r.fetcher() instanceof Fetcher.Consumer consumer) {
      put(out.put(CONSUMER), consumer.rack());
      out.put(EnumCodes.of(consumer.isolation()));
    } else {
      throw new IllegalArgumentException("no wire format for the fetcher " + r.fetcher());
    }
    put(out, r.partition());
    out.putInt(r.leaderEpoch()).putLong(r.fetchOffset()).putInt(r.lastFetchedEpoch());
    out.putInt(r.maxWaitMs()).putInt(r.minBytes()).putInt(r.maxBytes());
  }

  static FetchRequest fetchRequest(ByteBuffer in) {
    return new FetchRequest(
        fetcher(in),
        partition(in),
        in.getInt(),
        in.getLong(),
        in.getInt(),
        in.getInt(),
        in.getInt(),
        in.getInt());
  }

  private static Fetcher fetcher(ByteBuffer in) {
    byte kind = in.get();
    return switch (kind) {
      case CONSUMER -> new Fetcher.Consumer(text(in), EnumCodes.isolation(in.get()));
      case FOLLOWER -> follower(in);
      default ->
          throw new IllegalArgumentException("a fetch has the unknown kind of sender " + kind);
    };
  }

  private static void put(ByteBuffer out, Fetcher.Follower follower) {
    out.putInt(follower.replicaId()).putLong(follower.brokerEpoch());
    putFlag(out, follower.directoryId() != null);
    if (follower.directoryId() != null) {
      put(out, follower.directoryId());
    }
    out.putLong(follower.ackOffset()).putLong(follower.logStartOffset());
    out.putLong(follower.highWatermark());
    putFlag(out, follower.parked());
    putFlag(out, follower.hasWaitingConsumers());
    putFlag(out, follower.offsetsOnly());
  }

  private static Fetcher.Follower follower(ByteBuffer in) {
    return new Fetcher.Follower(
        in.getInt(),
        in.getLong(),
        flag(in) ? uuid(in) : null,
        in.getLong(),
        in.getLong(),
        in.getLong(),
        flag(in),
        flag(in),
        flag(in));
  }

  static void putFlag(ByteBuffer out, boolean flag) {
    out.put((byte) (flag ? 1 : 0));
  }

  static boolean flag(ByteBuffer in) {
    return in.get() != 0;
  }

  static void put(ByteBuffer out, FetchResponse r) {
    put(out, r.error());
    out.putLong(r.highWatermark()).putLong(r.lastStableOffset()).putLong(r.logStartOffset());
    putFlag(out, r.diverging() != null);
    if (r.diverging() != null) {
      out.putInt(r.diverging().epoch()).putLong(r.diverging().endOffset());
    }
    put(out, r.currentLeader());
    out.putInt(r.abortedTransactions().size());
    r.abortedTransactions().forEach(t -> out.putLong(t.producerId()).putLong(t.firstOffset()));
    out.putInt(r.preferredReadReplica());
    FetchResponse.Cleaned cleaned = r.cleaned();
    boolean isCleaned = !cleaned.equals(FetchResponse.Cleaned.NONE);
    putFlag(out, isCleaned);
    if (isCleaned) {
      out.putLong(cleaned.highWatermark())
          .putLong(cleaned.pass())
          .putLong(cleaned.tombstonesRemovedBelow())
          .putLong(cleaned.end());
    }
    FetchResponse.Archived archived = r.archived();
    if (!archived.equals(FetchResponse.Archived.NONE)) {
      out.put((byte) 1).putLong(archived.offset()).putLong(archived.stableOffset());
      out.putLong(archived.localStartOffset()).putInt(archived.lastRemoteEpoch());
    }
  }

  static FetchResponse fetchResponse(ByteBuffer in) {
    return new FetchResponse(
        error(in),
        in.getLong(),
        in.getLong(),
        in.getLong(),
        readDiverging(in),
        leader(in),
        aborted(in),
        in.getInt(),
        NOTHING,
        List.of(),
        readCompactionProgress(in), readArchiveProgress(in));
}

/** Reads where the fetcher's log diverges from the leader's, or returns null if it does not. */
private static @Nullable Diverging readDiverging(ByteBuffer in) {
if (!flag(in)) { return null; }
return new Diverging(in.getInt(), in.getLong());
}

private static FetchResponse.Cleaned readCompactionProgress(ByteBuffer in) {
if (!in.hasRemaining() || !flag(in)) { return FetchResponse.Cleaned.NONE; }
return new FetchResponse.Cleaned(in.getLong(), in.getLong(), in.getLong(), in.getLong());
}

private static FetchResponse.Archived readArchiveProgress(ByteBuffer in) {
if (!in.hasRemaining() || !flag(in)) { return FetchResponse.Archived.NONE; }
return new FetchResponse.Archived(in.getLong(), in.getLong(), in.getLong(), in.getInt());
}

  private static List<AbortedTransaction> aborted(ByteBuffer in) {
    List<AbortedTransaction> all = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      all.add(new AbortedTransaction(in.getLong(), in.getLong()));
    }
    return all;
  }

  static void put(ByteBuffer out, ProduceRequest r) {
    put(out, r.partition());
    out.putInt(r.leaderEpoch()).put(EnumCodes.of(r.acks()));
    TransactionalProducer producer = r.transaction();
    putFlag(out, producer != null);
    if (producer != null) {
      put(out, producer.transactionalId());
      out.putLong(producer.producerId()).putShort(producer.epoch());
      putFlag(out, producer.legacy());
    }
  }

  static ProduceRequest produceRequest(ByteBuffer in) {
    return new ProduceRequest(
        partition(in),
        in.getInt(),
        EnumCodes.acks(in.get()),
        NOTHING,
        readTransactionalProducer(in));
}

/** Reads the producer of a transactional write, or returns null for any other write. */
private static @Nullable TransactionalProducer readTransactionalProducer(ByteBuffer in) {
if (!flag(in)) { return null; }
return new TransactionalProducer(text(in), in.getLong(), in.getShort(), flag(in));
}

  static void put(ByteBuffer out, ProduceResponse r) {
    put(out, r.error());
    out.putLong(r.baseOffset()).putLong(r.logStartOffset());
    put(out, r.currentLeader());
    put(out, r.message());
    out.putLong(r.logAppendTimeMs());
  }

  static ProduceResponse produceResponse(ByteBuffer in) {
    return new ProduceResponse(
        error(in), in.getLong(), in.getLong(), leader(in), text(in), in.getLong());
  }

  static void put(ByteBuffer out, OffsetsForLeaderEpochRequest r) {
    put(out, r.partition());
    out.putInt(r.leaderEpoch()).putInt(r.epoch());
  }

  static OffsetsForLeaderEpochRequest offsetsForLeaderEpochRequest(ByteBuffer in) {
    return new OffsetsForLeaderEpochRequest(partition(in), in.getInt(), in.getInt());
  }

  static void put(ByteBuffer out, OffsetsForLeaderEpochResponse r) {
    put(out, r.error());
    out.putInt(r.epoch()).putLong(r.endOffset());
    out.putLong(r.logStartOffset()).putLong(r.logEndOffset());
  }

  static OffsetsForLeaderEpochResponse offsetsForLeaderEpochResponse(ByteBuffer in) {
    return new OffsetsForLeaderEpochResponse(
        error(in), in.getInt(), in.getLong(), in.getLong(), in.getLong());
  }

  static void put(ByteBuffer out, ConfirmEpochRequest r) {
    put(out, r.partition());
    out.putInt(r.leaderEpoch());
  }

  static ConfirmEpochRequest confirmEpochRequest(ByteBuffer in) {
    return new ConfirmEpochRequest(partition(in), in.getInt());
  }

  static void put(ByteBuffer out, ConfirmEpochResponse r) {
    put(out, r.error());
    out.putInt(r.replicaId()).putInt(r.leaderEpoch());
  }

  static ConfirmEpochResponse confirmEpochResponse(ByteBuffer in) {
    return new ConfirmEpochResponse(error(in), in.getInt(), in.getInt());
  }

  static void put(ByteBuffer out, WakeFollowerRequest r) {
    put(out, r.partition());
    out.putInt(r.leaderEpoch());
  }

  static WakeFollowerRequest wakeFollowerRequest(ByteBuffer in) {
    return new WakeFollowerRequest(partition(in), in.getInt());
  }

  static void put(ByteBuffer out, WakeFollowerResponse r) {
    put(out, r.error());
  }

  static WakeFollowerResponse wakeFollowerResponse(ByteBuffer in) {
    return new WakeFollowerResponse(error(in));
  }

  static void put(ByteBuffer out, FetchProducerIdsRequest r) {
    put(out, r.partition());
    out.putInt(r.leaderEpoch());
  }

  static FetchProducerIdsRequest fetchProducerIdsRequest(ByteBuffer in) {
    return new FetchProducerIdsRequest(partition(in), in.getInt());
  }

  static void put(ByteBuffer out, FetchProducerIdsResponse r) {
    put(out, r.error());
  }

  static FetchProducerIdsResponse fetchProducerIdsResponse(ByteBuffer in) {
    return new FetchProducerIdsResponse(error(in), EarlierProducers.UNKNOWN);
  }

  static void put(ByteBuffer out, PushHighWatermarkRequest r) {
    put(out, r.partition());
  }

  static PushHighWatermarkRequest pushHighWatermarkRequest(ByteBuffer in) {
    return new PushHighWatermarkRequest(partition(in));
  }

  static void put(ByteBuffer out, PushHighWatermarkResponse r) {
    put(out, r.error());
  }

  static PushHighWatermarkResponse pushHighWatermarkResponse(ByteBuffer in) {
    return new PushHighWatermarkResponse(error(in));
  }

  static void put(ByteBuffer out, FetchSnapshotRequest r) {
    out.putInt(r.replicaId());
    put(out, r.directoryId());
    out.putInt(r.leaderEpoch()).putLong(r.snapshotEnd()).putInt(r.snapshotEpoch());
    out.putLong(r.position()).putInt(r.maxBytes());
  }

  static FetchSnapshotRequest fetchSnapshotRequest(ByteBuffer in) {
    return new FetchSnapshotRequest(
        in.getInt(), uuid(in), in.getInt(), in.getLong(), in.getInt(), in.getLong(), in.getInt());
  }

  static void put(ByteBuffer out, FetchSnapshotResponse r) {
    put(out, r.error());
    put(out, r.currentLeader());
    out.putLong(r.snapshotEnd()).putInt(r.snapshotEpoch());
    out.putInt(r.voters().size());
    r.voters().forEach(voter -> ExtensibleFields.write(out, voter, WireFormat::put));
    out.putLong(r.size()).putLong(r.position());
  }

  static FetchSnapshotResponse fetchSnapshotResponse(ByteBuffer in) {
    ErrorCode error = error(in);
    CurrentLeader leader = leader(in);
    long end = in.getLong();
    int epoch = in.getInt();
    List<Voter> voters = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      voters.add(ExtensibleFields.read(in, f -> new Voter(f.getInt(), uuid(f), text(f))));
    }
    return new FetchSnapshotResponse(
        error, leader, end, epoch, voters, in.getLong(), in.getLong(), NOTHING);
  }

  private static void put(ByteBuffer out, Voter voter) {
    put(out.putInt(voter.id()), voter.directoryId());
    put(out, voter.address());
  }

  static void put(ByteBuffer out, ListOffsetsRequest r) {
    put(out, r.partition());
    out.putInt(r.leaderEpoch()).put(EnumCodes.of(r.position())).putLong(r.timestamp());
    out.put(EnumCodes.of(r.isolation()));
  }

  static ListOffsetsRequest listOffsetsRequest(ByteBuffer in) {
    return new ListOffsetsRequest(
        partition(in),
        in.getInt(),
        EnumCodes.position(in.get()),
        in.getLong(),
        EnumCodes.isolation(in.get()));
  }

  static void put(ByteBuffer out, ListOffsetsResponse r) {
    put(out, r.error());
    out.putLong(r.offset()).putLong(r.timestamp()).putInt(r.leaderEpoch());
    put(out, r.currentLeader());
  }

  static ListOffsetsResponse listOffsetsResponse(ByteBuffer in) {
    return new ListOffsetsResponse(error(in), in.getLong(), in.getLong(), in.getInt(), leader(in));
  }

  static void put(ByteBuffer out, DeleteRecordsRequest r) {
    put(out, r.partition());
    out.putInt(r.leaderEpoch()).putLong(r.offset());
  }

  static DeleteRecordsRequest deleteRecordsRequest(ByteBuffer in) {
    return new DeleteRecordsRequest(partition(in), in.getInt(), in.getLong());
  }

  static void put(ByteBuffer out, DeleteRecordsResponse r) {
    put(out, r.error());
    out.putLong(r.logStartOffset());
    put(out, r.currentLeader());
  }

  static DeleteRecordsResponse deleteRecordsResponse(ByteBuffer in) {
    return new DeleteRecordsResponse(error(in), in.getLong(), leader(in));
  }

  static void put(ByteBuffer out, ReadStreamRequest r) {
    put(out, r.partition());
    StreamWalk walk = r.walk();
    out.putLong(walk.offset()).putLong(walk.minOffset()).putLong(walk.minNumber());
    out.putInt(walk.maxBytes()).putInt(walk.maxValueBytes()).putInt(r.maxWaitMs());
  }

  static ReadStreamRequest readStreamRequest(ByteBuffer in) {
    return new ReadStreamRequest(
        partition(in),
        new StreamWalk(in.getLong(), in.getLong(), in.getLong(), in.getInt(), in.getInt()),
        in.getInt());
  }

  static void put(ByteBuffer out, ReadStreamResponse r) {
    put(out, r.error());
    out.putLong(r.page().offset()).putLong(r.page().next()).putLong(r.page().minOffset());
  }

  static ReadStreamResponse readStreamResponse(ByteBuffer in) {
    return new ReadStreamResponse(
        error(in), new StreamPage(in.getLong(), in.getLong(), in.getLong(), NOTHING));
  }

  static void put(ByteBuffer out, CompactRequest r) {
    put(out, r.partition());
    out.putInt(r.leaderEpoch());
  }

  static CompactRequest compactRequest(ByteBuffer in) {
    return new CompactRequest(partition(in), in.getInt());
  }

  static void put(ByteBuffer out, CompactResponse r) {
    put(out, r.error());
    put(out, r.message());
    put(out.putLong(r.freedBytes()).putLong(r.remainingBytes()), r.currentLeader());
  }

  static CompactResponse compactResponse(ByteBuffer in) {
    return new CompactResponse(error(in), text(in), in.getLong(), in.getLong(), leader(in));
  }

  static void put(ByteBuffer out, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    out.putInt(bytes.length).put(bytes);
  }

  static String text(ByteBuffer in) {
    byte[] bytes = new byte[length(in)];
    in.get(bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  /** Reads length-prefixed bytes, and returns them as a view of the buffer. No copy is needed, because each message has its own buffer. */
  static ByteBuffer bytes(ByteBuffer in) {
    int length = length(in);
    ByteBuffer slice = in.slice(in.position(), length);
    in.position(in.position() + length);
    return slice;
  }

  /** Reads a length prefix, and checks that the buffer still contains that many bytes. */
  private static int length(ByteBuffer in) {
    int length = in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new IllegalArgumentException(
          "a field declares "
              + length
              + " bytes, but the message has only "
              + in.remaining()
              + " left");
    }
    return length;
  }

  static void put(ByteBuffer out, PartitionId id) {
    put(out, id.topicId());
    out.putInt(id.partition());
  }

  static PartitionId partition(ByteBuffer in) {
    return new PartitionId(uuid(in), in.getInt());
  }

  private static void put(ByteBuffer out, UUID id) {
    out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
  }

  private static UUID uuid(ByteBuffer in) {
    return new UUID(in.getLong(), in.getLong());
  }

  private static void put(ByteBuffer out, CurrentLeader leader) {
    out.putInt(leader.leaderId()).putInt(leader.leaderEpoch());
  }

  private static CurrentLeader leader(ByteBuffer in) {
    return new CurrentLeader(in.getInt(), in.getInt());
  }

  static void put(ByteBuffer out, ErrorCode error) {
    out.putShort(error.code());
  }

  static ErrorCode error(ByteBuffer in) {
    return ErrorCode.of(in.getShort());
  }
}
