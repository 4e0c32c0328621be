package io.tidemark.internal.kafka.partition;

import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ClientMemoryLimiter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * The work on one fetch request. It reads what is there, one partition after the other, until the
 * response is large enough (KIP-74). While there is too little, it waits until one of them has
 * more, and reads that one again. It does not wait while a partition has more than it may return.
 *
 * <p>Its records count against the port's memory. When that is scarce, it answers early with less.
 *
 * <p>Answers come on any thread, but one at a time: each step asks for one thing only.
 */
final class FetchOperation {
  /** Whatever the client would take: a response may be in memory until it is sent. */
  private static final int MAX_RESPONSE_BYTES =
      (int) Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 64);

  /** A socket takes this much at once. */
  private static final int MIN_RESPONSE_BYTES = 64 << 10;

  private static final int MAX_WAIT_MS = 30_000;

  /** kafka-python 2.0 uses this version, and crashes at batches that have no record at all. */
  private static final int NEEDS_RECORDS_VERSION = 4;

  private final BrokerApi broker;
  private final Caller caller;
  private final FetchRequestData request;
  private final short version;
  private final IsolationLevel isolation;
  private final List<PartitionFetch> fetches;
  private final ClientMemoryLimiter memory;
  private final long deadline;

  /** Steps that are due: an answer may come before the question has returned. */
  private final AtomicInteger due = new AtomicInteger();

  private Runnable done;
  private Runnable nextStep;
  private int next;
  private int found;
  private int maxBytes;
  private int counted;
  private boolean hasNews;

  FetchOperation(
      BrokerApi broker,
      Caller caller,
      org.apache.kafka.common.requests.FetchRequest request,
      List<PartitionFetch> fetches,
      ClientMemoryLimiter memory) {
    this.broker = broker;
    this.caller = caller;
    this.request = request.data();
    this.version = request.version();
    this.isolation = isolationOf(this.request.isolationLevel());
    this.fetches = fetches;
    this.memory = memory;
    this.maxBytes = Math.max(1, Math.min(request.maxBytes(), MAX_RESPONSE_BYTES));
    int waitMs = request.minBytes() <= 0 ? 0 : Math.min(request.maxWait(), MAX_WAIT_MS);
    this.deadline = System.nanoTime() + Duration.ofMillis(waitMs).toNanos();
  }

  /**
   * @param failed whether the response has an error already, which is sent at once
   */
  void run(boolean failed, Runnable answer) {
    done =
        () -> {
          count(0);
          answer.run();
        };
    fitIntoMemory();
    hasNews = failed;
    if (fetches.size() == 1 && !failed) {
      // The usual case: the replica itself waits.
      next = 1;
      then(() -> read(fetches.get(0), leftMs(), request.minBytes(), done));
    } else {
      then(this::readNext);
    }
  }

  /**
   * Does the step on this thread, or leaves it to a caller of this method that is still at work.
   */
  private void then(Runnable step) {
    nextStep = step;
    if (due.getAndIncrement() == 0) {
      do {
        nextStep.run();
      } while (due.decrementAndGet() != 0);
    }
  }

  private int leftMs() {
    return (int) Math.max(0, Duration.ofNanos(deadline - System.nanoTime()).toMillis());
  }

  private void count(int bytes) {
    memory.addGathered(bytes - counted);
    counted = bytes;
  }

  private void fitIntoMemory() {
    long room = memory.roomForAnswers();
    maxBytes = (int) Math.min(maxBytes, Math.max(MIN_RESPONSE_BYTES, room));
    hasNews |= found > 0 && room <= 0;
  }

  private void readNext() {
    fitIntoMemory();
    if (next < fetches.size() && found < maxBytes) {
      PartitionFetch fetch = fetches.get(next++);
      read(fetch, 0, 0, () -> then(this::readNext));
    } else if (hasNews || found >= request.minBytes() || found >= maxBytes || leftMs() == 0) {
      done.run();
    } else {
      awaitMore();
    }
  }

  private void awaitMore() {
    Map<PartitionId, Long> beyond = new HashMap<>();
    for (PartitionFetch fetch : fetches) {
      long known =
          isolation == IsolationLevel.READ_COMMITTED
              ? fetch.response().lastStableOffset()
              : fetch.response().highWatermark();
      beyond.put(fetch.id(), Math.max(fetch.asked().fetchOffset(), known));
    }
    broker.await(
        beyond,
        isolation,
        Duration.ofMillis(leftMs()),
        ready ->
            then(
                () -> {
                  if (ready.isEmpty()) {
                    done.run();
                  } else {
                    readAgain(ready.get());
                  }
                }));
  }

  private void readAgain(PartitionId ready) {
    for (PartitionFetch fetch : fetches) {
      if (fetch.id().equals(ready)) {
        found -= fetch.response().records().sizeInBytes();
        read(fetch, 0, 0, () -> then(this::readNext));
        return;
      }
    }
  }

  private void read(PartitionFetch fetch, int maxWaitMs, int minBytes, Runnable then) {
    read(fetch, fetch.asked().fetchOffset(), maxWaitMs, minBytes, then);
  }

  private void read(PartitionFetch fetch, long from, int maxWaitMs, int minBytes, Runnable then) {
    int largest = Math.min(maxBytes - found, fetch.asked().partitionMaxBytes());
    // Idle consumers must not take the room of busy ones.
    count(found + (maxWaitMs == 0 ? Math.max(0, largest) : 0));
    broker.ask(
        caller,
        new FetchRequest(
            FetchRequest.CONSUMER,
            -1,
            null,
            maxWaitMs,
            minBytes,
            fetch.id(),
            fetch.asked().currentLeaderEpoch(),
            from,
            -1,
            fetch.asked().lastFetchedEpoch(),
            -1,
            Math.max(1, largest),
            -1,
            request.rackId(),
            isolation,
            !mustSeeBatches() && version > NEEDS_RECORDS_VERSION,
            true),
        fetched -> {
          long next = version > NEEDS_RECORDS_VERSION ? from : afterEmptyBatches(fetched, from);
          if (next > from) {
            then(() -> read(fetch, next, Math.min(maxWaitMs, leftMs()), minBytes, then));
            return;
          }
          // Only the first batch of a response may exceed the limits.
          boolean fits = found == 0 || fetched.sizeInBytes() <= largest;
          FetchResponse taken =
              fits ? fetched : fetched.withRecords(ByteBuffer.allocate(0), List.of());
          fetch.put(taken, version);
          if (found > 0
              && found + fetched.sizeInBytes() > maxBytes
              && maxBytes < request.maxBytes()) {
            // Each further partition would be read in vain.
            maxBytes = found;
          }
          found += taken.sizeInBytes();
          count(found);
          hasNews |= isNews(fetch.response()) || !fits || hasMore(fetched);
          then.run();
        });
  }

  /** Returns {@code from} unless compaction has removed all records of the answer's batches. */
  private static long afterEmptyBatches(FetchResponse fetched, long from) {
    List<RecordBatch> batches = RecordBatches.list(fetched.records());
    return batches.isEmpty() || batches.stream().anyMatch(it -> it.recordCount() > 0)
        ? from
        : batches.get(batches.size() - 1).nextOffset();
  }

  /** Batches that go from a file to the socket do not show where they end. */
  private boolean mustSeeBatches() {
    return request.minBytes() > 1 && fetches.size() > 1;
  }

  /** Returns whether the limits have cut this answer short, so that a wait would add nothing. */
  private boolean hasMore(FetchResponse fetched) {
    if (!mustSeeBatches() || !fetched.records().hasRemaining()) {
      return false;
    }
    List<RecordBatch> batches = RecordBatches.list(fetched.records());
    long end =
        isolation == IsolationLevel.READ_COMMITTED
            ? fetched.lastStableOffset()
            : fetched.highWatermark();
    return batches.get(batches.size() - 1).nextOffset() < end;
  }

  /** News that the client needs at once, even without records. */
  private static boolean isNews(PartitionData response) {
    return response.errorCode() != Errors.NONE.code()
        || response.preferredReadReplica() >= 0
        || response.divergingEpoch().epoch() >= 0;
  }

  static IsolationLevel isolationOf(byte level) {
    return level == 0 ? IsolationLevel.READ_UNCOMMITTED : IsolationLevel.READ_COMMITTED;
  }
}
