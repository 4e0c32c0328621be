package io.tidemark.machines.internal.core.idempotency;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.model.MachineRecords;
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
import org.jspecify.annotations.Nullable;

/**
 * Finds the stored record of an earlier command with a given idempotency key, so that the leader
 * can answer a retry with the original reply.
 *
 * <p>{@link IdempotencyKeyIndex} holds only hashes, so this class reads the candidate records from
 * the log and compares the full keys. The reads are asynchronous: the command waits, and finds the
 * cached result when it is tried again.
 */
final class IdempotencyKeyLookup {
  private static final int MAX_READS_IN_FLIGHT = 8;
  private static final int MAX_PENDING_SEARCHES = 1_024;
  private static final int MAX_CACHED_BYTES = 1 << 20;

  /** The estimated heap overhead of a cached result, excluding its key and its record. */
  private static final int RESULT_OVERHEAD_BYTES = 1_500;

  private static final long IDLE_NANOS = SECONDS.toNanos(10);

  /**
   * The result of looking up one idempotency key.
   *
   * @param keyRecord the record of the latest command with the key, or null if there is none or the
   *     read has failed
   */
  record Result(@Nullable IdempotencyKeyRecord keyRecord, ErrorCode error, int bytes) {
    static final Result UNUSED = new Result(null, ErrorCode.NONE, 0);
  }

  /**
   * The cache key of a lookup. It includes the candidate offsets, so a cached result no longer
   * matches once another command has used the idempotency key.
   */
  private record Search(ByteBuffer qualifiedKey, List<Long> candidates) {}

  private record Read(Search search, int candidateIndex) {
    long offset() {
      return search.candidates().get(candidateIndex);
    }
  }

  private final ReplicatedStateContext context;
  private final IdempotencyKeyIndex index;
  private final MemoryAccount memory;
  private final Set<Search> pendingSearches = new HashSet<>();
  private final Queue<Read> queuedReads = new ArrayDeque<>();
  private final List<Read> readsToRetry = new ArrayList<>();

  /**
   * The cached results, oldest first. The newest is kept even if memory is full, so that the
   * waiting command finds it when it is tried again after the read.
   */
  private final Map<Search, Result> results = new LinkedHashMap<>();

  private long cacheExpiryNanos;
  private int readsInFlight;

  IdempotencyKeyLookup(ReplicatedStateContext context, IdempotencyKeyIndex index) {
    this.context = context;
    this.index = index;
    this.memory = context.openMemoryAccount(MemoryCategory.READS);
  }

  /** Looks up an idempotency key, and returns null while its records have yet to be read. */
  @Nullable Result find(ByteBuffer qualifiedKey) {
    Search search = new Search(qualifiedKey, index.candidates(qualifiedKey));
    Result result = search.candidates().isEmpty() ? Result.UNUSED : results.get(search);
    if (result == null
        && pendingSearches.size() < MAX_PENDING_SEARCHES
        && pendingSearches.add(search)) {
      queuedReads.add(new Read(search, 0));
      startQueuedReads();
    }
    return result;
  }

  private void startQueuedReads() {
    while (readsInFlight < MAX_READS_IN_FLIGHT && !queuedReads.isEmpty()) {
      Read read = queuedReads.remove();
      readsInFlight++;
      StreamWalk walk = MachineRecords.singleRecordWalk(read.offset());
      context.sendToLocalReplica(
          new ReadStreamRequest(context.partition(), walk),
          response -> {
            readsInFlight--;
            handleReadResponse(read, response);
            startQueuedReads();
          });
    }
  }

  /**
   * Completes the search if the record has the wanted key or cannot be read, and otherwise queues
   * the next candidate. After a retriable error, the read is repeated at the next tick.
   */
  private void handleReadResponse(Read read, ReadStreamResponse response) {
    Search search = read.search();
    if (read.offset() < index.minRetainedOffset()) {
      // The key expired during the read, and compaction may have removed its record, so a read
      // error must not fail the command.
      pendingSearches.remove(search);
    } else if (response.error().isRetriable()) {
      readsToRetry.add(read);
    } else if (response.error() != ErrorCode.NONE) {
      completeSearch(search, null, response.error(), 0);
    } else {
      ByteBuffer value = response.page().records().get(0).requireValue();
      IdempotencyKeyRecord keyRecord = IdempotencyKeyRecord.read(value);
      if (keyRecord.qualifiedKey().equals(search.qualifiedKey())) {
        completeSearch(search, keyRecord, ErrorCode.NONE, value.remaining());
      } else if (read.candidateIndex() + 1 < search.candidates().size()) {
        queuedReads.add(new Read(search, read.candidateIndex() + 1));
      } else {
        completeSearch(search, null, ErrorCode.NONE, 0);
      }
    }
  }

  /** Caches the result of a search, evicting the oldest results if the cache is too large. */
  private void completeSearch(
      Search search, @Nullable IdempotencyKeyRecord keyRecord, ErrorCode error, int valueBytes) {
    Result result =
        new Result(
            keyRecord,
            error,
            RESULT_OVERHEAD_BYTES + search.qualifiedKey().remaining() + valueBytes);
    memory.add(result.bytes());
    Iterator<Result> oldest = results.values().iterator();
    while (oldest.hasNext() && (memory.bytes() > MAX_CACHED_BYTES || !memory.hasRoom(0))) {
      memory.add(-oldest.next().bytes());
      oldest.remove();
    }
    pendingSearches.remove(search);
    results.put(search, result);
    cacheExpiryNanos = context.nowNanos() + IDLE_NANOS;
  }

  /**
   * Evicts failed results, or all results if the cache is idle, and repeats the reads that had a
   * retriable error.
   */
  void handleTimePassed() {
    // Do not cache errors: the broker repairs a damaged log, so a later read may succeed.
    for (Iterator<Result> iterator = results.values().iterator(); iterator.hasNext(); ) {
      Result result = iterator.next();
      if (result.error() != ErrorCode.NONE || context.nowNanos() >= cacheExpiryNanos) {
        memory.add(-result.bytes());
        iterator.remove();
      }
    }
    queuedReads.addAll(readsToRetry);
    readsToRetry.clear();
    startQueuedReads();
  }
}
