package io.tidemark.internal.kafka.partition;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.ReadableRange;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ClientMemoryLimiter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchRequestData;
import org.jspecify.annotations.Nullable;

/**
 * Collects the records for one Fetch request of a Kafka consumer from the replicas on this node.
 *
 * <p>It reads the partitions that are new or have changed in the request's {@link FetchSession} one
 * at a time, so that the response stays within its total size limit (KIP-74). If they return less
 * than {@code fetch.min.bytes}, it waits until a replica changes, and continues reading from that
 * replica, until {@code fetch.max.wait.ms} (at most 30 seconds) has passed. It responds without
 * waiting if there is an error, or if a size limit has already cut a partition's records short.
 * When the memory for client buffers is scarce, it responds early with fewer records.
 *
 * <p>Invariant: at most one read or wait is outstanding, so the fields need no locking, whichever
 * thread delivers the result.
 */
final class FetchOperation {
  /**
   * The node's size limit for a response. It overrides a higher limit of the client, because a
   * response may stay on the heap until it is sent.
   */
  private static final int MAX_RESPONSE_BYTES =
      (int) Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 64);

  /**
   * The response size that is allowed even when memory is scarce, because a socket accepts it in
   * one write.
   */
  private static final int MIN_RESPONSE_BYTES = 64 << 10;

  private static final int MAX_WAIT_MS = 30_000;

  /**
   * Clients up to this Fetch version must not receive only empty batches, because kafka-python 2.0,
   * which uses this version, crashes on them.
   */
  private static final int LAST_VERSION_WITHOUT_EMPTY_BATCHES = 4;

  private final BrokerApi broker;
  private final Caller caller;
  private final FetchRequestData request;
  private final short version;
  private final IsolationLevel isolation;
  private final FetchSession session;
  private final ClientMemoryLimiter memory;
  private final long deadlineNanos;

  /** The partitions that this request has taken from its session, in that order. */
  private final Map<SessionPartition, PartitionFetch> fetches = new LinkedHashMap<>();

  private final Deque<PartitionFetch> toRead = new ArrayDeque<>();

  /**
   * The number of pending steps. A callback can add a step while the previous one is still running.
   */
  private final AtomicInteger pendingSteps = new AtomicInteger();

  /** Whether the request waits. Of all replicas and timers, only the one that resets it goes on. */
  private final AtomicBoolean isWaiting = new AtomicBoolean();

  private Consumer<List<PartitionFetch>> onComplete = _ -> {};
  private Runnable cancelTimer = () -> {};
  private int fetchedBytes;
  private int maxBytes;
  private int reservedBytes;
  private boolean mustRespondNow;

  FetchOperation(
      BrokerApi broker,
      Caller caller,
      org.apache.kafka.common.requests.FetchRequest request,
      FetchSession session,
      ClientMemoryLimiter memory) {
    this.broker = broker;
    this.caller = caller;
    this.request = request.data();
    this.version = request.version();
    this.isolation = isolationOf(this.request.isolationLevel());
    this.session = session;
    this.memory = memory;
    this.maxBytes = Math.clamp(request.maxBytes(), 1, MAX_RESPONSE_BYTES);
    this.deadlineNanos =
        System.nanoTime() + Duration.ofMillis(Math.min(request.maxWait(), MAX_WAIT_MS)).toNanos();
  }

  /**
   * Starts reading the partitions.
   *
   * @param respond receives the results once enough records are collected or the wait is over
   */
  void start(Consumer<List<PartitionFetch>> respond) {
    onComplete = respond;
    session.beginRequest(
        new FetchSession.ReadConditions(isolation, broker.image().acls()), this::wake);
    takeDuePartitions();
    advance();
  }

  /**
   * Runs the next step now, or after the running step has returned. This prevents a stack overflow
   * when many reads complete synchronously.
   */
  private void advance() {
    if (pendingSteps.getAndIncrement() == 0) {
      do {
        step();
      } while (pendingSteps.decrementAndGet() != 0);
    }
  }

  /** Reads the next partition. When all have been read, responds or waits for more records. */
  private void step() {
    cancelTimer.run();
    limitToAvailableMemory();
    if (toRead.isEmpty()) {
      long remainingNanos = deadlineNanos - System.nanoTime();
      if (!wantsMoreRecords(0) || remainingNanos <= 0 || session.isEmpty()) {
        setReservedBytes(0);
        onComplete.accept(List.copyOf(fetches.values()));
        return;
      }
      takeDuePartitions();
      if (toRead.isEmpty()) {
        awaitDuePartitions(remainingNanos);
        return;
      }
    }
    read(toRead.remove());
  }

  /** Returns whether the response would still be worth waiting for with this many more bytes. */
  private boolean wantsMoreRecords(int extraBytes) {
    return !mustRespondNow && fetchedBytes + extraBytes < Math.min(request.minBytes(), maxBytes);
  }

  private void takeDuePartitions() {
    TopicResolver topics = new TopicResolver(broker.image());
    for (SessionPartition partition : session.pollDue(System.nanoTime())) {
      toRead.add(
          fetches.computeIfAbsent(partition, it -> new PartitionFetch(it, topics, isolation)));
    }
  }

  private void awaitDuePartitions(long remainingNanos) {
    isWaiting.set(true);
    long waitNanos = Math.min(remainingNanos, FetchSession.FOLLOWER_READ_INTERVAL_NANOS);
    cancelTimer = broker.schedule(Duration.ofNanos(waitNanos), this::wake);
    // A change from before the flag was set has woken nobody.
    if (session.hasDuePartitions() || session.isEmpty()) {
      wake();
    }
  }

  private void wake() {
    if (isWaiting.compareAndSet(true, false)) {
      advance();
    }
  }

  private void setReservedBytes(int bytes) {
    memory.addPendingResponseBytes(bytes - reservedBytes);
    reservedBytes = bytes;
  }

  /**
   * Lowers the response's size limit to the available memory. If none is left, a fetch that already
   * has records does not wait for more.
   */
  private void limitToAvailableMemory() {
    long availableBytes = memory.availableResponseBytes();
    maxBytes = (int) Math.min(maxBytes, Math.max(MIN_RESPONSE_BYTES, availableBytes));
    mustRespondNow |= fetchedBytes > 0 && availableBytes <= 0;
  }

  /** Reads a partition from its local replica, unless the result is known without that. */
  private void read(PartitionFetch fetch) {
    PartitionId id = fetch.id();
    if (id == null) {
      mustRespondNow = true;
      advance();
      return;
    }
    // The range is taken before the read, so that a wait for its change misses no record.
    ReadableRange range = broker.readableRange(id);
    if (fetchedBytes >= maxBytes && range != null && wouldReturnRecords(fetch, id, range)) {
      fetch.addOffsets(range);
      advance();
      return;
    }
    boolean zeroCopy = fetch.sizeInBytes() == 0 && version > LAST_VERSION_WITHOUT_EMPTY_BATCHES;
    sendRead(new Read(fetch, id, range, zeroCopy));
  }

  /**
   * Returns whether a read would succeed and return records. A full response saves only such a
   * read, because the client must learn of errors, and may not see the offsets of forbidden topics.
   */
  private boolean wouldReturnRecords(PartitionFetch fetch, PartitionId id, ReadableRange range) {
    int clientEpoch = fetch.partition().position().leaderEpoch();
    TopicImage topic = broker.image().topicsById().get(id.topicId());
    return range.contains(fetch.nextOffset(), isolation)
        && (clientEpoch < 0 || clientEpoch == range.leaderEpoch())
        && topic != null
        && broker.allows(caller, RequiredPermission.topic(Operation.READ, topic.name()));
  }

  /**
   * One read from a replica.
   *
   * @param range what the replica offered before the read, or null if it had no log
   * @param zeroCopy whether the records may be returned as file regions
   */
  private record Read(
      PartitionFetch fetch, PartitionId id, @Nullable ReadableRange range, boolean zeroCopy) {}

  private void sendRead(Read read) {
    PartitionFetch fetch = read.fetch();
    SessionPartition.Position position = fetch.partition().position();
    int roomBytes =
        Math.min(maxBytes - fetchedBytes, Math.max(0, position.maxBytes()) - fetch.sizeInBytes());
    setReservedBytes(fetchedBytes + Math.max(0, roomBytes));
    broker.sendToReplica(
        caller,
        new FetchRequest(
            new Fetcher.Consumer(
                request.rackId(), isolation, read.zeroCopy(), /* untilRecord= */ true),
            read.id(),
            position.leaderEpoch(),
            fetch.nextOffset(),
            fetch.lastFetchedEpoch(),
            /* maxWaitMs= */ 0,
            /* minBytes= */ 0,
            Math.max(1, roomBytes)),
        fetched -> handleResponse(read, fetched, roomBytes));
  }

  private void handleResponse(Read read, FetchResponse fetched, int roomBytes) {
    PartitionFetch fetch = read.fetch();
    if (!fetched.regions().isEmpty() && wantsMoreRecords(fetched.sizeInBytes())) {
      // Reading on needs the offset after the last batch, which file regions do not reveal.
      sendRead(new Read(fetch, read.id(), read.range(), /* zeroCopy= */ false));
      return;
    }
    if (version <= LAST_VERSION_WITHOUT_EMPTY_BATCHES && hasOnlyEmptyBatches(fetched)) {
      fetch.continueAfter(fetched.records());
      toRead.addFirst(fetch);
    } else {
      addIfFits(fetch, fetched, roomBytes);
      planNextRead(read, fetched);
    }
    advance();
  }

  /** Returns whether there are batches, and compaction has emptied them all. */
  private static boolean hasOnlyEmptyBatches(FetchResponse fetched) {
    List<RecordBatch> batches = RecordBatches.parse(fetched.records());
    return !batches.isEmpty() && batches.stream().allMatch(it -> it.recordCount() == 0);
  }

  /** Adds a replica's response to its partition, without the records if they exceed the room. */
  private void addIfFits(PartitionFetch fetch, FetchResponse fetched, int roomBytes) {
    // Only the first batch of a response may exceed the limits.
    boolean fits = fetchedBytes == 0 || fetched.sizeInBytes() <= Math.max(0, roomBytes);
    if (fetchedBytes > 0
        && fetchedBytes + fetched.sizeInBytes() > maxBytes
        && maxBytes < request.maxBytes()) {
      // The node's own size limit is reached. Stop here, instead of reading further partitions only
      // to discard their records.
      maxBytes = fetchedBytes;
    }
    fetchedBytes -= fetch.sizeInBytes();
    fetch.add(fits ? fetched : fetched.withRecords(ByteBuffer.allocate(0), List.of()));
    fetchedBytes += fetch.sizeInBytes();
    setReservedBytes(fetchedBytes);
    // A read that overlaps with compaction can miss its records, and the client must repeat it.
    boolean hasMissedRecords = fetched.sizeInBytes() == 0 && fetch.hasUnreadRecords();
    mustRespondNow |= !fits || hasMissedRecords || fetch.isUrgent();
  }

  /**
   * Reads on at once, or after the replica has changed, if the partition can still add anything.
   */
  private void planNextRead(Read read, FetchResponse fetched) {
    PartitionFetch fetch = read.fetch();
    boolean wantsMore = wantsMoreRecords(0);
    if (wantsMore && fetched.sizeInBytes() > 0) {
      fetch.continueAfter(fetched.records());
      if (fetch.hasUnreadRecords()) {
        toRead.addFirst(fetch);
        return;
      }
    }
    if (wantsMore || fetch.isIdle()) {
      ReadableRange range = read.range();
      if (range == null) {
        // The replica has started during the read, so nothing is known that could change.
        session.readAgain(fetch.partition());
      } else {
        session.awaitChange(
            fetch.partition(),
            /* isAtFollower= */ !range.isLeader(),
            onChange -> broker.awaitChange(read.id(), range, isolation, onChange));
      }
    }
  }

  static IsolationLevel isolationOf(byte level) {
    return level == 0 ? IsolationLevel.READ_UNCOMMITTED : IsolationLevel.READ_COMMITTED;
  }
}
