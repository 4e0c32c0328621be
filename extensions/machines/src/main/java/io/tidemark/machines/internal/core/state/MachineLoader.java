package io.tidemark.machines.internal.core.state;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.stream.StreamHead;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of passivated state machines from the local log when they are needed again
 * (M12). Each record holds the offset of its predecessor, so a load walks from the newest record
 * back to the last snapshot without scanning the partition. Loads are asynchronous, and are limited
 * in number and memory.
 */
final class MachineLoader {
  private static final int MAX_RUNNING = 32;
  private static final int MAX_CALLBACKS = 50_000;
  private static final int PAGE_BYTES = 1 << 20;
  private static final long RETRY_TIMEOUT_NANOS = SECONDS.toNanos(2);

  /** Gets the result of each load. */
  interface Receiver {
    /**
     * Rebuilds a state machine from the records that have been read.
     *
     * @param records the records to replay, in log order and up to the state machine's latest
     */
    void handleLoaded(String machineId, Collection<Record> records);

    void handleLoadFailed(String machineId, ErrorCode error);
  }

  private static final class Load {
    private final String machineId;
    private final List<Runnable> callbacks = new ArrayList<>();
    private final Deque<Record> records = new ArrayDeque<>();
    private long lastOffset;
    private long bytes;
    private long retryDeadlineNanos = NEVER;

    Load(String machineId) {
      this.machineId = machineId;
    }
  }

  private final ReplicatedStateContext context;

  /**
   * Looks up the offset of a passivated state machine's last record, and how many bytes its load
   * reads.
   */
  private final Function<String, StreamHead> heads;

  private final Receiver receiver;
  private final MemoryAccount memory;
  private final Map<String, Load> loads = new HashMap<>();
  private final Deque<Load> queued = new ArrayDeque<>();
  private final List<Load> loadsToRetry = new ArrayList<>();
  private final Queue<Runnable> readyCallbacks = new ArrayDeque<>();
  private int readsInFlight;
  private int callbackCount;

  MachineLoader(
      ReplicatedStateContext context, Function<String, StreamHead> heads, Receiver receiver) {
    this.context = context;
    this.heads = heads;
    this.receiver = receiver;
    this.memory = context.openMemoryAccount(MemoryCategory.READS);
  }

  /** Returns whether fewer loads are in progress than may run at once. */
  boolean hasFreeSlot() {
    return loads.size() < MAX_RUNNING;
  }

  /**
   * Queues the load of a state machine, unless it is already being loaded.
   *
   * @param callback runs when the load has ended; may be null
   */
  void start(String machineId, @Nullable Runnable callback) {
    Load load = loads.get(machineId);
    if (load == null) {
      load = new Load(machineId);
      loads.put(machineId, load);
      queued.add(load);
    }
    if (callback != null) {
      callbackCount++;
      load.callbacks.add(callback);
    }
    startQueuedLoads();
  }

  /**
   * Starts queued loads as far as the concurrency and memory limits allow. One load may always run,
   * however large it is.
   */
  private void startQueuedLoads() {
    while (readsInFlight < MAX_RUNNING && !queued.isEmpty()) {
      Load load = queued.element();
      StreamHead head = heads.apply(load.machineId);
      if (readsInFlight > 0 && !memory.hasRoom(head.sequenceNr())) {
        return;
      }
      queued.remove();
      if (loads.get(load.machineId) == load) {
        load.records.clear();
        load.lastOffset = head.offset();
        load.bytes = head.sequenceNr();
        readPage(load, new StreamWalk(load.lastOffset, 0, 0, PAGE_BYTES, Integer.MAX_VALUE));
      }
    }
  }

  /**
   * Adds a newly committed record to the state machine's load, which would otherwise produce a
   * stale state. Returns whether such a load is in progress.
   */
  boolean addCommittedRecord(String machineId, Record record) {
    Load load = loads.get(machineId);
    if (load != null) {
      List<Header> headers =
          record.headers().stream()
              .map(
                  it ->
                      new Header(
                          it.key(),
                          it.value() == null ? null : LengthPrefixedList.copyOf(it.value())))
              .toList();
      load.records.add(
          new Record(
              record.offset(), 0, null, LengthPrefixedList.copyOf(record.requireValue()), headers));
    }
    return load != null;
  }

  /**
   * Ends any load of this state machine, and queues its callbacks for {@link #runReadyCallbacks}.
   */
  void completeLoad(String machineId) {
    Load load = loads.isEmpty() ? null : loads.remove(machineId);
    if (load != null) {
      readyCallbacks.addAll(load.callbacks);
    }
  }

  /** Runs the callbacks of the loads that have ended. */
  void runReadyCallbacks() {
    for (int remaining = readyCallbacks.size(); remaining > 0; remaining--) {
      callbackCount--;
      readyCallbacks.remove().run();
    }
  }

  /**
   * Returns whether the limit of waiting callbacks is reached, for example because the disk hangs.
   */
  boolean hasTooManyCallbacks() {
    return callbackCount >= MAX_CALLBACKS;
  }

  private void readPage(Load load, StreamWalk walk) {
    readsInFlight++;
    memory.add(load.bytes);
    context.sendToLocalReplica(
        new ReadStreamRequest(context.partition(), walk),
        response -> {
          readsInFlight--;
          memory.add(-load.bytes);
          if (loads.get(load.machineId) == load) {
            handleReadResponse(load, walk, response);
          }
          runReadyCallbacks();
          startQueuedLoads();
        });
  }

  /**
   * Adds a page of records to the load, and reads the next page or completes the load. After an
   * error, the load is retried for two seconds before it fails.
   */
  private void handleReadResponse(Load load, StreamWalk walk, ReadStreamResponse response) {
    if (response.error() == ErrorCode.NONE) {
      response.page().records().forEach(load.records::addFirst);
      StreamWalk rest = walk.after(response.page());
      if (rest.hasEnded()) {
        receiver.handleLoaded(load.machineId, load.records);
        completeLoad(load.machineId);
      } else {
        readPage(load, rest);
      }
    } else if (heads.apply(load.machineId).offset() != load.lastOffset) {
      // A newer snapshot may have let compaction remove the records, so restart the load.
      queued.add(load);
    } else if (context.nowNanos() < load.retryDeadlineNanos) {
      load.retryDeadlineNanos =
          Math.min(load.retryDeadlineNanos, context.nowNanos() + RETRY_TIMEOUT_NANOS);
      loadsToRetry.add(load);
    } else {
      receiver.handleLoadFailed(load.machineId, response.error());
      completeLoad(load.machineId);
    }
  }

  /** Restarts the loads whose last read has failed. */
  void handleTimePassed() {
    queued.addAll(loadsToRetry);
    loadsToRetry.clear();
    startQueuedLoads();
  }
}
