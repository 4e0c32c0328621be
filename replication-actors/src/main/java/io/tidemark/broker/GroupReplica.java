package io.tidemark.broker;

import akka.actor.typed.ActorRef;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.group.GroupCoordinator;
import io.tidemark.group.GroupCoordinator.StoredRecord;
import io.tidemark.group.GroupEffect;
import io.tidemark.group.GroupRecord;
import io.tidemark.group.GroupRecordCodec;
import io.tidemark.group.GroupSettings;
import io.tidemark.group.TopicPartitions;
import io.tidemark.protocol.DeleteRecordsRequest;
import io.tidemark.protocol.FetchRequest;
import io.tidemark.protocol.FetchResponse;
import io.tidemark.protocol.GroupResponse;
import io.tidemark.protocol.ListOffsetsRequest;
import io.tidemark.protocol.ListOffsetsResponse;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.ProduceRequest;
import io.tidemark.protocol.ProduceResponse;
import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.record.Compression;
import io.tidemark.record.CorruptRecordException;
import io.tidemark.record.Record;
import io.tidemark.record.RecordBatch;
import io.tidemark.record.RecordBatchBuilder;
import io.tidemark.record.RecordBatches;
import io.tidemark.replica.PartitionReplica;
import io.tidemark.wire.ReplicaMessage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a {@link GroupCoordinator} with the replica that stores its log. That replica is the
 * leader of the partition on the same node, so no message between them is lost.
 */
final class GroupReplica {
  private static final Logger LOG = LoggerFactory.getLogger(GroupReplica.class);
  private static final int FETCH_BYTES = 1 << 20;
  private static final long RETRY_NANOS = 100_000_000;
  private static final long UNREADABLE_RETRY_NANOS = 5_000_000_000L;

  /** Request IDs differ between coordinators, so that each one recognises its answers. */
  private static final AtomicLong REQUESTS = new AtomicLong();

  private final PartitionId id;
  private final ActorRef<ReplicaMessage.Reply> answers;
  private final GroupCoordinator core;
  private final Map<Long, Consumer<GroupResponse>> asks = new HashMap<>();
  private ActorRef<ReplicaMessage> replica;
  private long nextToken;
  private long awaited = -1;
  private long readFrom;
  private long readAgainAt = Long.MAX_VALUE;
  private boolean unreadable;
  private boolean failed;

  GroupReplica(
      PartitionId id, int epoch, GroupSettings settings, ActorRef<ReplicaMessage.Reply> answers) {
    this.id = id;
    this.answers = answers;
    this.core = new GroupCoordinator(epoch, settings);
  }

  PartitionId id() {
    return id;
  }

  int epoch() {
    return core.epoch();
  }

  /** Returns whether the replica must be looked up. */
  boolean isLost() {
    return replica == null;
  }

  void found(ActorRef<ReplicaMessage> ref) {
    replica = ref;
    perform(core.start());
  }

  /** Returns false when this coordinator must end. */
  boolean lost(ActorRef<Void> ref) {
    if (ref.equals(replica)) {
      stop();
    }
    return !failed;
  }

  void stop() {
    failed = true;
    perform(core.stop());
  }

  void topicsChanged(Map<String, TopicPartitions> topics) {
    perform(core.topicsChanged(topics));
  }

  void asked(GroupCoordinators.Asked ask, long now) {
    long token = nextToken++;
    asks.put(token, ask.answer());
    perform(core.on(token, ask.request(), now));
  }

  boolean timePassed(long now) {
    if (now >= readAgainAt) {
      readAgainAt = Long.MAX_VALUE;
      read(readFrom);
    }
    perform(core.timePassed(now, System.currentTimeMillis()));
    return !failed;
  }

  /** Handles an answer from the replica, which may be for another coordinator. */
  boolean answered(ReplicaMessage.Reply reply, long now) {
    if (reply.requestId() == awaited) {
      awaited = -1;
      if (reply.response() instanceof ProduceResponse produced) {
        produced(produced, now);
      } else if (reply.response() instanceof ListOffsetsResponse listed) {
        listed(listed, now);
      } else if (reply.response() instanceof FetchResponse fetched) {
        fetched(fetched, now);
      } else {
        throw new IllegalArgumentException("no coordinator expects the answer " + reply);
      }
    }
    return !failed;
  }

  private void produced(ProduceResponse response, long now) {
    if (response.error() == ErrorCode.NONE) {
      perform(core.appended(response.baseOffset(), now));
    } else if (response.error() == ErrorCode.NOT_ENOUGH_REPLICAS || core.isStarting()) {
      // Either nothing was written, or a second write does no harm.
      core.appendRefused(now);
    } else {
      stop();
    }
  }

  private void listed(ListOffsetsResponse response, long now) {
    if (response.error() == ErrorCode.NONE) {
      read(response.offset());
    } else {
      readAgainAt = now + RETRY_NANOS;
    }
  }

  private void fetched(FetchResponse response, long now) {
    ErrorCode error = response.error();
    if (error == ErrorCode.NONE) {
      taken(response.records(), response.highWatermark(), now);
    } else if (error.isRetriable()) {
      readAgainAt = now + RETRY_NANOS;
    } else if (error == ErrorCode.OFFSET_OUT_OF_RANGE) {
      stop();
    } else {
      waitUnreadable(error, now);
    }
  }

  /**
   * Retries until the log is readable. Unreadable records are not skipped, because they may contain
   * offsets of groups. Only the groups of this partition have to wait.
   */
  private void waitUnreadable(Object reason, long now) {
    if (!unreadable) {
      LOG.error(
          "Group coordinator for partition {} cannot start in epoch {}, and retries every 5 s: its"
              + " log cannot be read: {}",
          id.partition(),
          epoch(),
          reason);
    }
    unreadable = true;
    readAgainAt = now + UNREADABLE_RETRY_NANOS;
  }

  private void taken(ByteBuffer batches, long highWatermark, long now) {
    List<StoredRecord> records = new ArrayList<>();
    long next = readFrom;
    try {
      for (RecordBatch batch : RecordBatches.list(batches.duplicate())) {
        batch.validate();
        if (batch.baseOffset() > next) {
          throw new CorruptRecordException(
              "offset %d is missing; the next batch begins at offset %d"
                  .formatted(next, batch.baseOffset()));
        }
        if (batch.nextOffset() > highWatermark) {
          break;
        }
        for (Record record : batch.records()) {
          records.add(stored(record, batch.leaderEpoch()));
        }
        next = batch.nextOffset();
      }
    } catch (IllegalArgumentException | CorruptRecordException e) {
      waitUnreadable(e, now);
      return;
    }
    unreadable = false;
    perform(core.read(records, next, now));
  }

  private static StoredRecord stored(Record record, int batchEpoch) {
    if (record.value() == null) {
      throw new IllegalArgumentException("invalid group record at offset " + record.offset());
    }
    byte[] bytes = new byte[record.value().remaining()];
    record.value().duplicate().get(bytes);
    return new StoredRecord(record.offset(), batchEpoch, GroupRecordCodec.decode(bytes));
  }

  private void perform(List<GroupEffect> effects) {
    for (GroupEffect effect : effects) {
      if (effect instanceof GroupEffect.Append append) {
        append(append.records());
      } else if (effect instanceof GroupEffect.Read read) {
        read(read.offset());
      } else if (effect instanceof GroupEffect.Reply reply) {
        asks.remove(reply.token()).accept(reply.response());
      } else if (effect instanceof GroupEffect.DeleteBefore delete) {
        ask(
            REQUESTS.incrementAndGet(),
            new DeleteRecordsRequest(id, core.epoch(), delete.offset()));
      } else {
        throw new IllegalArgumentException("unknown effect " + effect);
      }
    }
  }

  private void append(List<GroupRecord> records) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 1_024);
    for (GroupRecord record : records) {
      batch.append(
          System.currentTimeMillis(),
          null,
          ByteBuffer.wrap(GroupRecordCodec.encode(record)),
          List.of());
    }
    awaited = REQUESTS.incrementAndGet();
    ask(awaited, new ProduceRequest(id, core.epoch(), Acks.ALL, batch.build(0, -1)));
  }

  private void read(long offset) {
    readFrom = offset;
    awaited = REQUESTS.incrementAndGet();
    ask(
        awaited,
        offset < 0
            ? new ListOffsetsRequest(id, core.epoch(), ListOffsetsRequest.Position.EARLIEST, -1)
            : FetchRequest.reader(id, core.epoch(), offset, 0, FETCH_BYTES));
  }

  /**
   * Sends the request as an internal one, because the replica accepts other writes to this topic
   * from nobody.
   */
  private void ask(long requestId, ReplicaRequest<?> request) {
    replica.tell(
        new PartitionReplica.Request(
            request,
            true,
            response -> answers.tell(new ReplicaMessage.Reply(requestId, response))));
  }
}
