package io.tidemark.internal.partition.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ChildFailed;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Terminated;
import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.clock.actor.ClusterClock;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.actor.PartitionLog;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.log.compaction.CompactionStepResult;
import io.tidemark.internal.log.compaction.LogCompactor;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.read.JournalEntrySource;
import io.tidemark.internal.partition.model.DiskRead;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.record.FileRegion;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.wire.ReplicaMessage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives a replica's actor non-blocking access to its log. Writes go to an event-sourced child
 * actor, {@code PartitionLog}. Reads are served from an in-memory cache of the newest batches, or
 * from disk on another thread. This class keeps that cache consistent with appends and truncations.
 */
public final class LogAccess {

  /**
   * Where logs are stored.
   *
   * @param journal path of the journal plugin's settings
   * @param snapshotStore path of the snapshot store's settings
   * @param source reads events back from the journal
   * @param cacheBudget memory limit for all caches of the node
   * @param diskFullReason returns why records are rejected; null while there is enough disk space
   * @param freeBytes returns the free disk space that a compaction pass may use
   * @param eraseCheckpoint deletes the state checkpoint of a persistence ID if it is below the
   *     offset up to which the log is compacted; blocks on the disk
   * @param eraser erases deleted records from a log's files
   */
  public record StorageContext(
      String journal,
      String snapshotStore,
      JournalEntrySource source,
      LogTailCache.Budget cacheBudget,
      Supplier<@Nullable String> diskFullReason,
      LongSupplier freeBytes,
      ObjLongConsumer<String> eraseCheckpoint,
      Eraser eraser) {}

  /** Erases a log's deleted records below an offset from the node's files, on another thread. */
  @FunctionalInterface
  public interface Eraser {
    CompletionStage<Void> erase(String persistenceId, long belowOffset);
  }

  public static final String CLIENT_DISPATCHER = NodeDiskReads.CLIENT_DISPATCHER;

  private final Supplier<ActorRef<PartitionLog.Command>> spawnLogActor;
  private final BatchReader reader;
  private final LogTailCache cache;
  private final FetchBufferRecycler recycler;
  private final Executor diskExecutor;
  private final NodeDiskReads reads;
  private final Supplier<@Nullable String> diskFullReason;
  private final LongSupplier freeBytes;
  private final LongConsumer eraseCheckpoint;
  private final LongFunction<CompletionStage<Void>> eraseRecords;
  private final ClusterClock clock;
  private ActorRef<PartitionLog.Command> logActor;

  /** The event that is being written; null if there is none. */
  private @Nullable LogEvent inFlight;

  private LogState state = LogState.EMPTY;

  /**
   * Identifies the open log to its queued reads. It changes when the log is closed or recovered.
   */
  private volatile Object generation = new Object();

  /**
   * Starts the log's actor as a watched child.
   *
   * @param owner receives its notices
   */
  public LogAccess(
      ActorContext<ReplicaMessage> context,
      StorageContext storage,
      String persistenceId,
      ActorRef<PartitionLog.Notice> owner) {
    this.reader = new BatchReader(storage.source(), persistenceId);
    this.cache = new LogTailCache(storage.cacheBudget());
    this.recycler = new FetchBufferRecycler(PeerConnections.get(context.getSystem())::releaseFrame);
    this.diskFullReason = storage.diskFullReason();
    this.clock = ClusterClock.get(context.getSystem());
    this.freeBytes = storage.freeBytes();
    this.eraseCheckpoint = offset -> storage.eraseCheckpoint().accept(persistenceId, offset);
    this.eraseRecords = offset -> storage.eraser().erase(persistenceId, offset);
    this.diskExecutor =
        context
            .getSystem()
            .dispatchers()
            .lookup(DispatcherSelector.fromConfig(NodeDiskReads.DISK_DISPATCHER));
    this.reads = NodeDiskReads.of(context.getSystem());
    this.spawnLogActor =
        () -> {
          ActorRef<PartitionLog.Command> child =
              context.spawn(
                  ActorFailurePolicy.OWNER_DECIDES.supervise(
                      PartitionLog.create(
                          persistenceId, storage.journal(), storage.snapshotStore(), owner)),
                  "log",
                  DispatcherSelector.sameAsParent());
          context.watch(child);
          return child;
        };
    this.logActor = spawnLogActor.get();
  }

  /** Starts the log's actor again after it has failed. The recovered log may have more records. */
  public void recover() {
    generation = new Object();
    cache.clear();
    inFlight = null;
    logActor = spawnLogActor.get();
  }

  /** Returns the node's last measurement of its free disk space. */
  ReplicaInput.DiskSpace diskSpace() {
    return new ReplicaInput.DiskSpace(freeBytes.getAsLong(), diskFullReason.get());
  }

  FetchBufferRecycler fetchBuffers() {
    return recycler;
  }

  /** Sets the state that the log's actor has recovered from disk. */
  void handleRecovered(LogState recovered) {
    setState(recovered);
  }

  /**
   * Sets the log's durable state. If compaction has advanced, it also deletes an older state
   * checkpoint, which could still contain the erased data.
   */
  private void setState(LogState next) {
    long compactedTo = next.compaction().highWatermark();
    if (compactedTo > state.compaction().highWatermark()) {
      diskExecutor.execute(() -> eraseCheckpoint.accept(compactedTo));
    }
    reader.limitErasedBelow(next.startOffset());
    state = next;
  }

  /** Returns the log's state after its last durable event. */
  LogState state() {
    return state;
  }

  /** Sends an event to the log's actor, which notifies the owner when the event is durable. */
  public void persist(LogEvent event) {
    inFlight = event;
    // Retention compares an append's time with the agreed time, so this node's clock must not
    // count.
    logActor.tell(new PartitionLog.Persist(event.withWriteTime(clock.now().latestMs())));
  }

  /** Stops the log's actor after the write and the snapshot that may be in flight. */
  public void stop() {
    logActor.tell(new PartitionLog.Stop());
  }

  /** Updates the log's state and the cache after the event in flight has become durable. */
  public void handlePersisted(LogState after) {
    setState(after);
    if (inFlight instanceof LogEvent.BatchesAppended appended && recycler.tryRecycle(appended)) {
      cache.clear();
    } else if (inFlight instanceof LogEvent.BatchesAppended appended) {
      cache.append(appended.content().list(), System.nanoTime());
    } else if (inFlight instanceof LogEvent.LogTruncated) {
      cache.truncate(state.endOffset());
    } else if (inFlight instanceof LogEvent.LogRestarted
        || inFlight instanceof LogEvent.SnapshotInstalled) {
      cache.clear();
    }
    inFlight = null;
  }

  /** Empties the cache if the log is idle, and returns whether the cache still has batches. */
  public boolean expireCache() {
    return cache.expire(System.nanoTime());
  }

  /** Returns the batches if they are in memory; otherwise null. */
  public @Nullable ByteBuffer readCached(long fromOffset, long limit, int maxBytes) {
    recycler.recordRead(System.nanoTime());
    // The cache may still hold batches that compaction has replaced.
    return fromOffset < state.compaction().highWatermark()
        ? null
        : cache.read(fromOffset, limit, maxBytes);
  }

  /** Returns a source of the batches in this state of the log. Its reads block on the disk. */
  public BatchSource sourceOf(LogState log) {
    return (fromOffset, limit, maxBytes) ->
        unchecked(() -> reader.read(log, fromOffset, limit, maxBytes));
  }

  /** Runs one step of a compaction run, on another thread than the actor's. */
  CompletionStage<CompactionStepResult> runCompactionStep(LogCompactor compactor) {
    BatchSource source = sourceOf(compactor.plan().log());
    return runOnDiskThread(() -> compactor.step(source, clock.now().latestMs()));
  }

  /** Erases the deleted records below the offset from the files, on another thread. */
  CompletionStage<Void> eraseBelow(long offset) {
    reader.setErasedBelow(offset);
    if (cache.read(offset - 1, offset, 1) != null) {
      // A follower would otherwise fetch the deleted part of the log's first batch from memory.
      cache.clear();
    }
    return eraseRecords.apply(offset);
  }

  /** Reads the batches from disk, on another thread than the actor's. */
  public CompletionStage<ByteBuffer> read(LogState log, long fromOffset, long limit, int maxBytes) {
    return runOnDiskThread(() -> reader.read(log, fromOffset, limit, maxBytes));
  }

  /** The result of a disk read: file regions for a zero-copy transfer, or otherwise the records. */
  private record FetchResult(List<FileRegion> regions, @Nullable ByteBuffer records) {}

  /** Reads the response to a fetch from disk, on another thread than the actor's. */
  CompletionStage<FetchResponse> read(ReplicaEffect.ReadAndRespond read) {
    // Only external clients' fetches use zero-copy, so that flag selects the queue.
    return queueSharedRead(
            read.zeroCopy() ? reads.clients : reads.fetches,
            DiskRead.of(read),
            () -> readBlocking(read))
        .thenApply(
            fetched -> {
              if (fetched == null) {
                return read.errorResponse(ErrorCode.OFFSET_NOT_AVAILABLE);
              }
              return fetched.records() != null
                  ? read.responseUpToGap(fetched.records().duplicate())
                  : read.emptyResponse().withRegions(fetched.regions());
            });
  }

  /**
   * Locates a fetch's batches in their files for a zero-copy transfer, or reads them if that is not
   * possible. This blocks on the disk.
   */
  private FetchResult readBlocking(ReplicaEffect.ReadAndRespond read) throws IOException {
    List<FileRegion> regions =
        reader.locate(read.log(), read.fromOffset(), read.zeroCopyLimit(), read.maxBytes());
    if (!regions.isEmpty()) {
      return new FetchResult(regions, null);
    }
    return new FetchResult(
        regions, reader.read(read.log(), read.fromOffset(), read.limitOffset(), read.maxBytes()));
  }

  /** The result of a search below an offset; {@code found} is null if no record matches. */
  private record SearchResult(BatchReader.@Nullable OffsetAndTimestamp found, long limit) {}

  /** Searches the disk for a timestamp, on another thread than the actor's. */
  CompletionStage<ListOffsetsResponse> searchTimestamp(ReplicaEffect.SearchAndRespond search) {
    return searchTimestamp(search, DiskRead.of(search));
  }

  private CompletionStage<ListOffsetsResponse> searchTimestamp(
      ReplicaEffect.SearchAndRespond search, DiskRead read) {
    return queueSharedRead(
            reads.clients,
            read,
            () ->
                new SearchResult(
                    reader.findByTimestamp(search.log(), search.timestamp(), search.limitOffset()),
                    search.limitOffset()))
        .thenCompose(
            searched -> {
              if (searched == null) {
                return CompletableFuture.completedFuture(
                    ListOffsetsResponse.failed(
                        ErrorCode.OFFSET_NOT_AVAILABLE, search.notFound().currentLeader()));
              }
              // Search again if the shared search had a lower limit, because a matching record may
              // have been appended after it began.
              return searched.found() == null && searched.limit() < search.limitOffset()
                  ? searchTimestamp(search, read.scopedTo(search.limitOffset()))
                  : CompletableFuture.completedFuture(search.responseWith(searched.found()));
            });
  }

  /**
   * Reads a page of the records of one entity or state machine from disk, on another thread than
   * the actor's.
   */
  CompletionStage<ReadStreamResponse> read(ReplicaEffect.ReadStreamAndRespond read) {
    StreamWalk.BatchSource batches = reader.randomAccess(read.log());
    return queueSharedRead(
            reads.streams,
            DiskRead.of(read),
            () -> ReadStreamResponse.of(read.walk().readPage(batches)))
        .thenApply(
            page ->
                page == null ? ReadStreamResponse.failed(ErrorCode.OFFSET_NOT_AVAILABLE) : page);
  }

  private interface BlockingRead<T> {
    T run() throws IOException;
  }

  /**
   * Queues a read that identical requests, such as retries, can share. Completes with null if the
   * queue rejected or dropped the read, or the log was closed or recovered in the meantime.
   */
  private <T> CompletionStage<T> queueSharedRead(
      NodeDiskReads.ReadExecutor readers, DiskRead read, BlockingRead<T> work) {
    Object current = generation;
    return readers.submit(
        read.scopedTo(current), () -> current.equals(generation) ? unchecked(work) : null);
  }

  /** Runs a read without queueing. That is safe for callers that have only one read outstanding. */
  private <T> CompletionStage<T> runOnDiskThread(BlockingRead<T> read) {
    return CompletableFuture.supplyAsync(() -> unchecked(read), diskExecutor);
  }

  private static <T> T unchecked(BlockingRead<T> read) {
    try {
      return read.run();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the reason why the log's child actor has terminated. */
  public static Throwable failureOf(Terminated terminated) {
    return terminated instanceof ChildFailed failed
        ? failed.getCause()
        : new IllegalStateException("the log's actor has stopped");
  }

  /**
   * Returns the message of the failure's root cause, because the outer exceptions only repeat it.
   */
  public static String reasonOf(Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause.getMessage() == null ? cause.toString() : cause.getMessage();
  }

  /** Returns the cache's memory to the node's budget, and abandons the queued reads. */
  public void close() {
    generation = new Object();
    cache.clear();
  }
}
