package io.tidemark.internal.standby;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorRequestSender;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.retry.RoundPacer;
import io.tidemark.internal.retry.RoundPacerSettings;
import io.tidemark.internal.standby.RecordGroupBuilder.Entry;
import io.tidemark.internal.standby.RecordGroupBuilder.Group;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the records that commands have produced on the leader of a state machine or journal
 * partition. It sends them as produce requests to the partition's replica on the same node, retries
 * while too few replicas are in sync, and reports the results in the order of the requests.
 *
 * <p>On a network with long round trips, waiting for each append to be committed before sending the
 * next would add latency. Several appends may then be in flight at once. {@code RoundPacer} decides
 * when to start the next append, based on measured round-trip times.
 *
 * <p>Invariant: an append that is sent while an earlier append is in flight states the offset at
 * which it must begin. If the replica has rejected the earlier append, that offset does not match,
 * so the replica also rejects the later records, which were computed from the rejected changes
 * (rules M1 and M25 in docs/internals/modules.md).
 */
final class StandbyAppendPipeline {
  static final int RETRY_BACKOFF_MS = 5;

  /**
   * The minimum number of appends between two measurements of the round-trip time, each of which
   * takes as many messages as an append.
   */
  private static final int APPENDS_PER_PROBE = 32;

  private static final class Append {
    private final List<Group> groups;
    private final int bytes;
    private final long startNanos;

    /** The replica's response; null while the produce request is outstanding. */
    private @Nullable ProduceResponse response;

    Append(List<Group> groups, long nowNanos) {
      this.groups = groups;
      this.bytes = groups.stream().mapToInt(Group::estimatedBytes).sum();
      this.startNanos = nowNanos;
    }

    /**
     * Returns whether the replica wrote nothing because too few replicas are in sync, so that the
     * append can safely be retried.
     */
    boolean needsRetry() {
      return response != null && response.error() == ErrorCode.NOT_ENOUGH_REPLICAS;
    }
  }

  private final int leaderEpoch;
  private final LogApplier applier;
  private final CoordinatorRequestSender sender;
  private final RoundPacer pacer;
  private final BiConsumer<List<Group>, ProduceResponse> onResult;
  private final Deque<Append> inFlight = new ArrayDeque<>();
  private long inFlightBytes;
  private long retryAtNanos = NEVER;

  /** The number of commands received since the last append began. */
  private int waitingCommands;

  /** The number of replies that the last commit has released. */
  private int releasedReplies;

  /**
   * Whether work has arrived during an append since the last probe. Pipelining cannot help
   * otherwise.
   */
  private boolean hasOverlapped;

  private boolean isProbing;
  private int appendsUntilProbe;

  /**
   * Creates a pipeline for one leader epoch.
   *
   * @param onResult receives the result of each append in order, except for the rejections that
   *     this class retries
   */
  StandbyAppendPipeline(
      int leaderEpoch,
      LogApplier applier,
      CoordinatorRequestSender sender,
      RoundPacerSettings pacing,
      BiConsumer<List<Group>, ProduceResponse> onResult) {
    this.leaderEpoch = leaderEpoch;
    this.applier = applier;
    this.sender = sender;
    this.pacer = new RoundPacer(pacing);
    this.onResult = onResult;
  }

  /** Returns the size at which an append counts as full, and takes no further group of records. */
  int fullAppendBytes() {
    return applier.maxBytes() / 6;
  }

  /** Counts newly received commands, which the pacer considers when it times the next append. */
  void countCommands(int count) {
    waitingCommands += count;
    hasOverlapped |= !inFlight.isEmpty();
  }

  /**
   * Counts the replies that a commit has released, from which the pacer estimates how many new
   * commands will follow.
   */
  void countReplies(int count) {
    releasedReplies += count;
  }

  /**
   * Returns whether the next append may start now. If so, the caller must {@link #startAppend} its
   * records.
   */
  boolean tryStart(long uncommittedBytes) {
    long unsentBytes = uncommittedBytes - inFlightBytes;
    return unsentBytes > 0
        && retryAtNanos == NEVER
        && pacer.tryStart(waitingCommands, unsentBytes >= fullAppendBytes(), sender.nowNanos());
  }

  /**
   * Starts an append that writes these groups, each of which must commit atomically, in one batch.
   */
  void startAppend(List<Group> groups) {
    Append append = new Append(groups, sender.nowNanos());
    waitingCommands = 0;
    hasOverlapped |= !inFlight.isEmpty();
    appendsUntilProbe = Math.max(0, appendsUntilProbe - 1);
    inFlight.add(append);
    inFlightBytes += append.bytes;
    send(append);
  }

  /**
   * Sends or resends an append to the local replica, as a produce request with {@code acks=all}.
   */
  private void send(Append append) {
    RecordBatchBuilder batch =
        new RecordBatchBuilder(Compression.NONE, RecordBatch.HEADER_BYTES + append.bytes);
    for (Group group : append.groups) {
      for (Entry entry : group.entries()) {
        Record record = entry.record();
        batch.append(record.timestamp(), record.key(), record.value(), record.headers());
      }
    }
    ProduceRequest request =
        new ProduceRequest(applier.partition(), leaderEpoch, Acks.ALL, batch.build(0, -1));
    if (append != inFlight.peek()) {
      // These records build on the earlier appends, and must not be written if one of those fails.
      request = request.withExpectedOffset(append.groups.get(0).entries().get(0).record().offset());
    }
    append.response = null;
    sender.sendToLocalReplica(request, response -> handleProduceResponse(append, response));
  }

  /**
   * Stores the replica's response to an append, and reports the results of all finished appends
   * that no unfinished append precedes.
   */
  private void handleProduceResponse(Append append, ProduceResponse response) {
    append.response = response;
    if (append.needsRetry()) {
      retryAtNanos = sender.nowNanos() + MILLISECONDS.toNanos(RETRY_BACKOFF_MS);
    }
    while (!inFlight.isEmpty()) {
      Append oldest = inFlight.element();
      if (oldest.response == null || oldest.needsRetry()) {
        break;
      }
      inFlight.remove();
      inFlightBytes -= oldest.bytes;
      releasedReplies = 0;
      onResult.accept(oldest.groups, oldest.response);
      pacer.completeRound(oldest.startNanos, releasedReplies, waitingCommands, sender.nowNanos());
    }
  }

  /**
   * Resends the appends that were rejected for lack of in-sync replicas, once the backoff has
   * passed.
   */
  void retryRejectedAppends() {
    if (sender.nowNanos() >= retryAtNanos) {
      retryAtNanos = NEVER;
      inFlight.stream().filter(Append::needsRetry).forEach(this::send);
    }
  }

  /**
   * Measures the network round trip, to find out whether pipelining would help. Append times also
   * depend on disks and batch sizes, so this instead times a request for which the followers only
   * confirm the leader epoch. Call this at each tick.
   */
  void maybeProbeLatency() {
    if (hasOverlapped && !isProbing && appendsUntilProbe == 0 && pacer.isNetworkSlow()) {
      appendsUntilProbe = APPENDS_PER_PROBE;
      hasOverlapped = false;
      isProbing = true;
      long sentAtNanos = sender.nowNanos();
      sender.sendToLocalReplica(
          ListOffsetsRequest.probe(applier.partition(), leaderEpoch),
          response -> {
            isProbing = false;
            if (response.error() == ErrorCode.NONE) {
              pacer.recordProbe(sentAtNanos, sender.nowNanos());
            }
          });
    }
  }

  /** Returns when a delayed append may start, or {@code NEVER} if none waits for a certain time. */
  long nextDeadline() {
    return pacer.nextDeadline(sender.nowNanos());
  }
}
