package io.tidemark.machine.internal.core.state;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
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

/**
 * Reads the records of passivated state machines from the local log when they are needed again
 * (M12). Each record holds the offset of its predecessor, so a load walks from the newest record
 * back to the last snapshot without scanning the partition. Loads are asynchronous, and are limited
 * in number and memory.
 */
final class MachineLoader {
  private static final int MAX_RUNNING = 32;
  private static final int MAX_WAITERS = 50_000;
  private static final int PAGE_BYTES = 1 << 20;
  private static final long RETRY_NANOS = SECONDS.toNanos(2);

  /** Gets the result of each load. */
  interface Receiver {
    /**
     * Rebuilds a state machine from the records that have been read.
     *
     * @param records the records to replay, in log order and up to the state machine's latest
     */
    void loaded(String id, Collection<Record> records);

    void failed(String id, ErrorCode error);
  }

  private static final class Load {
    private final String id;
    private final List<Runnable> waiting = new ArrayList<>();
    private final Deque<Record> records = new ArrayDeque<>();
    private long head;
    private long bytes;
    private long failsAt = NEVER;

    Load(String id) {
      this.id = id;
    }
  }

  private final ReplicatedStateContext host;
  /** Looks up the offset of a passivated state machine's last record, and how many bytes its load reads. */
  private final Function<String, StreamHead> heads;
  private final Receiver receiver;
  private final MemoryAccount memory;
  private final Map<String, Load> loads = new HashMap<>();
  private final Deque<Load> queued = new ArrayDeque<>();
  private final List<Load> paused = new ArrayList<>();
  private final Queue<Runnable> ready = new ArrayDeque<>();
  private int running;
  private int waiters;

  MachineLoader(
      ReplicatedStateContext host, Function<String, StreamHead> heads, Receiver receiver) {
    this.host = host;
    this.heads = heads;
    this.receiver = receiver;
    this.memory = host.memory(MemoryCategory.READS);
  }

  /** Returns whether fewer loads are in progress than may run at once. */
  boolean hasRoom() {
    return loads.size() < MAX_RUNNING;
  }

  /**
   * Queues the load of a state machine, unless it is already being loaded.
   *
   * @param then runs when the load has ended; may be null
   */
  void start(String id, @Nullable Runnable then) {
    Load load = loads.get(id);
    if (load == null) {
      load = new Load(id);
      loads.put(id, load);
      queued.add(load);
    }
    if (then != null) {
      waiters++;
      load.waiting.add(then);
    }
    next();
  }

  /** Starts queued loads as far as the concurrency and memory limits allow. One load may always run, however large it is. */
  private void next() {
    while (running < MAX_RUNNING && !queued.isEmpty()) {
      Load load = queued.element();
      StreamHead head = heads.apply(load.id);
      if (running > 0 && !memory.hasRoom(head.number())) {
        return;
      }
      queued.remove();
      if (loads.get(load.id) == load) {
        load.records.clear();
        load.head = head.offset();
        load.bytes = head.number();
        read(load, new StreamWalk(load.head, 0, 0, PAGE_BYTES, Integer.MAX_VALUE));
      }
    }
  }

  /**
   * Adds a newly committed record to the state machine's load, which would otherwise produce a
   * stale state. Returns whether such a load is in progress.
   */
  boolean applied(String id, Record record) {
    Load load = loads.get(id);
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
          new Record(record.offset(), 0, null, LengthPrefixedList.copyOf(record.requireValue()), headers));
    }
    return load != null;
  }

  /** Ends any load of this state machine, and queues its callbacks for {@link #runReady}. */
  void end(String id) {
    Load load = loads.isEmpty() ? null : loads.remove(id);
    if (load != null) {
      ready.addAll(load.waiting);
    }
  }

  /** Runs the callbacks of the loads that have ended. */
  void runReady() {
    for (int left = ready.size(); left > 0; left--) {
      waiters--;
      ready.remove().run();
    }
  }

  /**
   * Returns whether the limit of waiting callbacks is reached, for example because the disk hangs.
   */
  boolean isFull() {
    return waiters >= MAX_WAITERS;
  }

  private void read(Load load, StreamWalk walk) {
    running++;
    memory.add(load.bytes);
    host.askLog(
        new ReadStreamRequest(host.partition(), walk),
        response -> {
          running--;
          memory.add(-load.bytes);
          if (loads.get(load.id) == load) {
            answered(load, walk, response);
          }
          runReady();
          next();
        });
  }

  /** Adds a page of records to the load, and reads the next page or completes the load. After an error, the load is retried for two seconds before it fails. */
  private void answered(Load load, StreamWalk walk, ReadStreamResponse response) {
    if (response.error() == ErrorCode.NONE) {
      response.page().records().forEach(load.records::addFirst);
      StreamWalk rest = walk.after(response.page());
      if (rest.hasEnded()) {
        receiver.loaded(load.id, load.records);
        end(load.id);
      } else {
        read(load, rest);
      }
    } else if (heads.apply(load.id).offset() != load.head) {
      // A newer snapshot may have let compaction remove the records, so restart the load.
      queued.add(load);
    } else if (host.now() < load.failsAt) {
      load.failsAt = Math.min(load.failsAt, host.now() + RETRY_NANOS);
      paused.add(load);
    } else {
      receiver.failed(load.id, response.error());
      end(load.id);
    }
  }

  /** Restarts the loads whose last read has failed. */
  void timePassed() {
    queued.addAll(paused);
    paused.clear();
    next();
  }
}
