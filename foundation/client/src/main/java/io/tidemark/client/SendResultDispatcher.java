package io.tidemark.client;

import io.tidemark.client.internal.LoggerNames;
import io.tidemark.client.internal.core.producer.OutgoingRecord;
import io.tidemark.client.internal.core.producer.ProducerEffect.CompletedRecords;
import io.tidemark.client.internal.producer.ProducerMemoryLimiter;
import io.tidemark.client.internal.producer.TopicDestinations;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.text.EscapingLogger;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Reports the results of the records that a producer has sent to one topic. It completes their
 * futures and runs their callbacks in a separate thread pool, so that application code cannot block
 * the producer's actor. A record counts against the producer's buffer memory until its result is
 * delivered, so slow callbacks cause backpressure. This class is thread-safe.
 */
final class SendResultDispatcher {
  private static final Logger LOG = EscapingLogger.of(LoggerNames.PRODUCER);

  private final ElasticThreadPool pool;
  private final ElasticThreadPool.TaskQueue completionQueue;
  private final ElasticThreadPool.TaskQueue callbackQueue;
  private final ProducerMemoryLimiter memory;
  private final TopicDestinations destinations;
  private final LongAdder errorCount;
  private volatile boolean hasCallbacks;

  SendResultDispatcher(
      ElasticThreadPool pool,
      ElasticThreadPool.TaskQueue completionQueue,
      ProducerMemoryLimiter memory,
      TopicDestinations destinations,
      LongAdder errorCount) {
    this.pool = pool;
    this.completionQueue = completionQueue;
    this.callbackQueue = pool.newOrderedLane();
    this.memory = memory;
    this.destinations = destinations;
    this.errorCount = errorCount;
  }

  TopicDestinations destinations() {
    return destinations;
  }

  /**
   * Schedules the futures and callbacks of records that have succeeded or failed together.
   *
   * @param metadataAt returns a record's metadata by its index, or null if the records have failed
   */
  void report(
      CompletedRecords records,
      IntFunction<@Nullable RecordMetadata> metadataAt,
      @Nullable Throwable failure) {
    if (failure != null) {
      errorCount.add(records.callbacks().size());
    }
    memory.credit(records.charges());
    List<Runnable> batch = new ArrayList<>();
    boolean anyCallback = false;
    long listenersBytes = 0;
    for (int i = 0; i < records.callbacks().size(); i++) {
      if (records.callbacks().get(i) instanceof PendingSend pendingSend) {
        pendingSend.storeResult(metadataAt.apply(i), failure, memoryShareOf(records, i));
        if (pool.isRunning(pendingSend.callerTaskId)) {
          // The sender may be blocked on this result, which must therefore not queue behind it.
          pool.urgentLane().execute(pendingSend);
        } else {
          batch.add(pendingSend);
        }
      } else if (records.callbacks().get(i) instanceof AcknowledgementListener listener) {
        listener.handleResult(metadataAt.apply(i), failure);
        listenersBytes += memoryShareOf(records, i);
      } else {
        anyCallback = true;
      }
    }
    if (listenersBytes > 0) {
      memory.release(listenersBytes);
    }
    completionQueue.drainFrom(batch);
    if (anyCallback) {
      hasCallbacks = true;
      callbackQueue.execute(() -> invokeCallbacks(records, metadataAt, failure));
    }
  }

  void fail(OutgoingRecord record, Throwable failure) {
    report(record.completeAlone(), i -> null, failure);
  }

  /** Completes a flush's future, after the results that were reported before it. */
  void completeFlush(CompletableFuture<Void> flush) {
    Runnable complete = () -> flush.complete(null);
    if (hasCallbacks) {
      callbackQueue.execute(() -> completionQueue.execute(complete));
    } else {
      completionQueue.execute(complete);
    }
  }

  /**
   * Runs the records' callbacks. A record's memory is released only after its callback, so an empty
   * buffer means that every callback has returned. It is released before the next callback, which
   * may need the memory to send again.
   */
  private void invokeCallbacks(
      CompletedRecords records,
      IntFunction<@Nullable RecordMetadata> metadataAt,
      @Nullable Throwable failure) {
    for (int i = 0; i < records.callbacks().size(); i++) {
      if (records.callbacks().get(i) instanceof SendCallback callback) {
        invokeCallback(callback, metadataAt.apply(i), failure);
        memory.release(memoryShareOf(records, i));
      }
    }
  }

  /**
   * Returns how much buffer memory to release for one record. Only the records' total is known, so
   * each gets an equal share, and the first also gets the remainder.
   */
  private static long memoryShareOf(CompletedRecords records, int index) {
    int count = records.callbacks().size();
    return records.reservedBytes() / count + (index == 0 ? records.reservedBytes() % count : 0);
  }

  /** Invokes an application's callback, and logs anything that it throws. */
  static void invokeCallback(
      SendCallback callback, @Nullable RecordMetadata metadata, @Nullable Throwable failure) {
    try {
      callback.onCompletion(metadata, failure);
    } catch (Throwable e) {
      LOG.error(
          "a send callback threw an exception for the result {}; the producer continues",
          String.valueOf(failure == null ? metadata : failure),
          e);
    }
  }
}
