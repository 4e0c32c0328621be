package io.tidemark.broker;

import akka.actor.typed.ActorRef;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.coordinator.Coordinator;
import io.tidemark.coordinator.Coordinator.StoredRecord;
import io.tidemark.coordinator.CoordinatorEffect;
import io.tidemark.coordinator.CoordinatorRecord;
import io.tidemark.coordinator.TopicPartitions;
import io.tidemark.protocol.DeleteRecordsRequest;
import io.tidemark.protocol.FetchRequest;
import io.tidemark.protocol.FetchResponse;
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
 * Connects a {@link Coordinator} with the replica that stores its log. That replica is the leader
 * of the partition on the same node, so no message between them is lost.
 */
final class CoordinatorReplica<Q, A, R extends CoordinatorRecord> {
  private static final Logger LOG = LoggerFactory.getLogger(CoordinatorReplica.class);
  private static final int FETCH_BYTES = 1 << 20;
  private static final long RETRY_NANOS = 100_000_000;
  private static final long UNREADABLE_RETRY_NANOS = 5_000_000_000L;

  /** Request IDs differ between coordinators, so that each one recognises its answers. */
  private static final AtomicLong REQUESTS = new AtomicLong();

  private final PartitionId id;
  private final ActorRef<ReplicaMessage.Reply> answers;
  private final CoordinatorKind<Q, A, R> kind;
  private final Coordinator<Q, A, R> core;
  private final Map<Long, Consumer<A>> asks = new HashMap<>();
  private ActorRef<ReplicaMessage> replica;
  private long nextToken;
  private long awaited = -1;
  private long readFrom;
  private long readAgainAt = Long.MAX_VALUE;
  private boolean unreadable;
  private boolean failed;

  CoordinatorReplica(
      PartitionId id,
      int epoch,
      CoordinatorKind<Q, A, R> kind,
      ActorRef<ReplicaMessage.Reply> answers) {
    this.id = id;
    this.answers = answers;
    this.core = kind.create(id, epoch);
    this.kind = kind;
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

  void asked(Coordinators.Asked<Q, A> ask, long now) {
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
      perform(core.appended(response.baseOffset()));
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
   * committed state. Only the requests for this partition have to wait.
   */
  private void waitUnreadable(Object reason, long now) {
    if (!unreadable) {
      LOG.error(
          "Coordinator for {}-{} cannot start in epoch {}, and retries every 5 s: its"
              + " log cannot be read: {}",
          kind.topic(),
          id.partition(),
          epoch(),
          reason);
    }
    unreadable = true;
    readAgainAt = now + UNREADABLE_RETRY_NANOS;
  }

  private void taken(ByteBuffer batches, long highWatermark, long now) {
    List<StoredRecord<R>> records = new ArrayList<>();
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

  private StoredRecord<R> stored(Record record, int batchEpoch) {
    if (record.value() == null) {
      throw new IllegalArgumentException("record without a value at offset " + record.offset());
    }
    byte[] bytes = new byte[record.value().remaining()];
    record.value().duplicate().get(bytes);
    return new StoredRecord<>(record.offset(), batchEpoch, kind.decode(bytes));
  }

  private void perform(List<CoordinatorEffect<A, R>> effects) {
    for (CoordinatorEffect<A, R> effect : effects) {
      if (effect instanceof CoordinatorEffect.Append<A, R> append) {
        append(append.records());
      } else if (effect instanceof CoordinatorEffect.Read<A, R> read) {
        read(read.offset());
      } else if (effect instanceof CoordinatorEffect.Reply<A, R> reply) {
        asks.remove(reply.token()).accept(reply.response());
      } else if (effect instanceof CoordinatorEffect.DeleteBefore<A, R> delete) {
        ask(
            REQUESTS.incrementAndGet(),
            new DeleteRecordsRequest(id, core.epoch(), delete.offset()));
      } else {
        throw new IllegalArgumentException("unknown effect " + effect);
      }
    }
  }

  private void append(List<R> records) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 1_024);
    for (R record : records) {
      batch.append(
          System.currentTimeMillis(), null, ByteBuffer.wrap(kind.encode(record)), List.of());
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
