package io.tidemark.machine.internal.core.idempotency;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.standby.ReplicatedStateContext;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/**
 * Finds the stored record of an earlier command with a given idempotency key, so that the leader
 * can answer a retry with the original reply.
 *
 * <p>{@link IdempotencyKeyIndex} holds only hashes, so this class reads the candidate records from
 * the log and compares the full keys. The reads are asynchronous: the command waits, and finds the
 * cached result when it is tried again.
 */
final class IdempotencyKeyLookup {
  private static final int MAX_READS = 8;
  private static final int MAX_OPEN = 1_024;
  private static final int MAX_RESULT_BYTES = 1 << 20;

  /** The estimated heap overhead of a cached result, excluding its key and its record. */
  private static final int RESULT_BYTES = 1_500;

  private static final long IDLE_NANOS = SECONDS.toNanos(10);

  /**
   * The result of looking up one idempotency key.
   *
   * @param use the record of the latest command with the key, or null if there is none or the read
   *     has failed
   */
  record Result(@Nullable IdempotencyKeyRecord use, ErrorCode error, int bytes) {
    static final Result UNUSED = new Result(null, ErrorCode.NONE, 0);
  }

  /**
   * The cache key of a lookup. It includes the candidate offsets, so a cached result no longer
   * matches once another command has used the idempotency key.
   */
  private record Search(ByteBuffer name, List<Long> candidates) {}

  private record Read(Search search, int candidate) {
    long offset() {
      return search.candidates().get(candidate);
    }
  }

  private final ReplicatedStateContext host;
  private final IdempotencyKeyIndex index;
  private final MemoryAccount memory;
  private final Set<Search> open = new HashSet<>();
  private final Queue<Read> queued = new ArrayDeque<>();
  private final List<Read> paused = new ArrayList<>();

  /**
   * The cached results, oldest first. The newest is kept even if memory is full, so that the
   * waiting command finds it when it is tried again after the read.
   */
  private final Map<Search, Result> results = new LinkedHashMap<>();

  private long forgetAt;
  private int reading;

  IdempotencyKeyLookup(ReplicatedStateContext host, IdempotencyKeyIndex index) {
    this.host = host;
    this.index = index;
    this.memory = host.memory(MemoryCategory.READS);
  }

  /** Looks up an idempotency key, and returns null while its records have yet to be read. */
  @Nullable Result find(ByteBuffer name) {
    Search search = new Search(name, index.candidates(name));
    Result result = search.candidates().isEmpty() ? Result.UNUSED : results.get(search);
    if (result == null && open.size() < MAX_OPEN && open.add(search)) {
      queued.add(new Read(search, 0));
      readNext();
    }
    return result;
  }

  private void readNext() {
    while (reading < MAX_READS && !queued.isEmpty()) {
      Read read = queued.remove();
      reading++;
      StreamWalk one = MachineRecords.singleRecordWalk(read.offset());
      host.askLog(
          new ReadStreamRequest(host.partition(), one),
          response -> {
            reading--;
            answered(read, response);
            readNext();
          });
    }
  }

  /** Completes the search if the record has the wanted key or cannot be read, and otherwise queues the next candidate. After a retriable error, the read is repeated at the next tick. */
  private void answered(Read read, ReadStreamResponse response) {
    Search search = read.search();
    if (read.offset() < index.removedBelow()) {
      // The key expired during the read, and compaction may have removed its record, so a read
      // error must not fail the command.
      open.remove(search);
    } else if (response.error().isRetriable()) {
      paused.add(read);
    } else if (response.error() != ErrorCode.NONE) {
      end(search, null, response.error(), 0);
    } else {
      ByteBuffer value = response.page().records().get(0).requireValue();
      IdempotencyKeyRecord use = IdempotencyKeyRecord.read(value);
      if (use.name().equals(search.name())) {
        end(search, use, ErrorCode.NONE, value.remaining());
      } else if (read.candidate() + 1 < search.candidates().size()) {
        queued.add(new Read(search, read.candidate() + 1));
      } else {
        end(search, null, ErrorCode.NONE, 0);
      }
    }
  }

  /** Caches the result of a search, evicting the oldest results if the cache is too large. */
  private void end(Search search, @Nullable IdempotencyKeyRecord use, ErrorCode error, int valueBytes) {
    Result result = new Result(use, error, RESULT_BYTES + search.name().remaining() + valueBytes);
    memory.add(result.bytes());
    Iterator<Result> oldest = results.values().iterator();
    while (oldest.hasNext() && (memory.bytes() > MAX_RESULT_BYTES || !memory.hasRoom(0))) {
      memory.add(-oldest.next().bytes());
      oldest.remove();
    }
    open.remove(search);
    results.put(search, result);
    forgetAt = host.now() + IDLE_NANOS;
  }

  /** Evicts failed results, or all results if the cache is idle, and repeats the reads that had a retriable error. */
  void timePassed() {
    // Do not cache errors: the broker repairs a damaged log, so a later read may succeed.
    for (Iterator<Result> all = results.values().iterator(); all.hasNext(); ) {
      Result result = all.next();
      if (result.error() != ErrorCode.NONE || host.now() >= forgetAt) {
        memory.add(-result.bytes());
        all.remove();
      }
    }
    queued.addAll(paused);
    paused.clear();
    readNext();
  }
}
