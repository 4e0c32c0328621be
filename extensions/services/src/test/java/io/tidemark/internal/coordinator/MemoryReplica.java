package io.tidemark.internal.coordinator;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.protocol.replica.DeleteRecordsResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** A log of one partition; each answer to a write is an error while there are any left. */
public final class MemoryReplica {
  public static final int SELF = 1;

  private final Deque<ErrorCode> errors = new ArrayDeque<>();
  private final List<ByteBuffer> batches = new ArrayList<>();
  private long start;
  private int epoch = 1;
  private long end;
  private int rejectedWrites;
  private int fetches;
  private boolean damaged;

  public synchronized void failNextWrites(ErrorCode... next) {
    errors.addAll(List.of(next));
  }

  public synchronized void setLeaderEpoch(int newEpoch) {
    epoch = newEpoch;
  }

  public synchronized int fetches() {
    return fetches;
  }

  public synchronized int largestBatch() {
    return batches.stream().mapToInt(ByteBuffer::remaining).max().orElse(0);
  }

  public synchronized int rejectedWrites() {
    return rejectedWrites;
  }

  public synchronized ReplicaResponse handle(ReplicaRequest<?> request) {
    CurrentLeader leader = new CurrentLeader(SELF, epoch);
    if (request instanceof ProduceRequest produce) {
      ErrorCode error = errors.isEmpty() ? ErrorCode.NONE : errors.poll();
      if (produce.leaderEpoch() != epoch) {
        error = ErrorCode.FENCED_LEADER_EPOCH;
      }
      long base = end;
      if (error == ErrorCode.NONE || error == ErrorCode.REQUEST_TIMED_OUT) {
        append(produce.batches());
      }
      rejectedWrites += error == ErrorCode.NONE ? 0 : 1;
      return new ProduceResponse(error, base, 0, leader, "");
    } else if (request instanceof FetchRequest fetch) {
      fetches++;
      return read(fetch.fetchOffset());
    } else if (request instanceof DeleteRecordsRequest) {
      return new DeleteRecordsResponse(ErrorCode.NONE, start, leader);
    }
    return ListOffsetsResponse.of(start, leader);
  }

  public synchronized void addBatch(ByteBuffer batch) {
    append(batch);
  }

  public synchronized void deleteFirstBatch() {
    start = RecordBatch.at(batches.remove(0), 0).nextOffset();
  }

  /** Its disk has lost it. */
  public synchronized ByteBuffer loseFirstBatch() {
    return batches.remove(0);
  }

  public synchronized void restoreFirstBatch(ByteBuffer lost) {
    batches.add(0, lost);
  }

  /** Until it is not any more, its disk gives nothing back. */
  public synchronized void setDamaged(boolean isDamaged) {
    damaged = isDamaged;
  }

  public synchronized long endOffset() {
    return end;
  }

  /** As a leader stamps it. */
  private void append(ByteBuffer batch) {
    ByteBuffer stamped = ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
    stamped.putLong(0, end).putInt(12, epoch);
    batches.add(stamped);
    end = RecordBatch.at(stamped, 0).nextOffset();
  }

  /** One batch at a time. */
  private FetchResponse read(long offset) {
    if (damaged) {
      return FetchResponse.failed(ErrorCode.KAFKA_STORAGE_ERROR, SELF, epoch);
    }
    if (offset < start) {
      return FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, SELF, epoch);
    }
    FetchResponse head = FetchResponse.of(end, start, SELF, epoch);
    for (ByteBuffer batch : batches) {
      if (RecordBatch.at(batch, 0).baseOffset() >= offset) {
        return head.withRecords(batch.duplicate());
      }
    }
    return head;
  }
}
