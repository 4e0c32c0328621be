package io.tidemark.internal.standby;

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

/**
 * A leading standby's appends: when each starts (M25), and their order (M1).
 *
 * <p>Invariant: an append behind another one names its offset. So the replica refuses it if it has
 * refused the earlier one, on whose records it depends.
 */
final class StandbyAppendPipeline {
  static final int RETRY_BACKOFF_MS = 5;

  private static final class Append {
    private final List<Group> groups;
    private final int bytes;
    private final long startedAt;

    /** Null while the replica has the request. */
    private ProduceResponse response;

    Append(List<Group> groups, long now) {
      this.groups = groups;
      this.bytes = groups.stream().mapToInt(Group::estimatedBytes).sum();
      this.startedAt = now;
    }

    boolean isRefused() {
      return response != null && response.error() == ErrorCode.NOT_ENOUGH_REPLICAS;
    }
  }

  private final int epoch;
  private final LogApplier applied;
  private final CoordinatorRequestSender calls;
  private final RoundPacer pacer;
  private final BiConsumer<List<Group>, ProduceResponse> ended;
  private final Deque<Append> inFlight = new ArrayDeque<>();
  private long inFlightBytes;
  private long retryAt = Long.MAX_VALUE;

  /** Commands since the last append began, and replies since the last one ended. */
  private int commands;

  private int replies;

  /** Whether a request or an append has come during another append, since the last probe. */
  private boolean hasOverlapped;

  private boolean isProbing;

  /**
   * @param ended gets the results in order, except for refusals that this class retries
   */
  StandbyAppendPipeline(
      int epoch,
      LogApplier applied,
      CoordinatorRequestSender calls,
      RoundPacerSettings pacing,
      BiConsumer<List<Group>, ProduceResponse> ended) {
    this.epoch = epoch;
    this.applied = applied;
    this.calls = calls;
    this.pacer = new RoundPacer(pacing);
    this.ended = ended;
  }

  /** An append ends with the group that reaches this size. */
  int fullBytes() {
    return applied.maxBytes() / 6;
  }

  void asked(int count) {
    commands += count;
    hasOverlapped |= !inFlight.isEmpty();
  }

  void replied(int count) {
    replies += count;
  }

  /** If it returns true, the caller must {@link #add} the next groups. */
  boolean tryStart(long uncommittedBytes) {
    long waiting = uncommittedBytes - inFlightBytes;
    return waiting > 0
        && retryAt == Long.MAX_VALUE
        && pacer.tryStart(commands, waiting >= fullBytes(), calls.now);
  }

  void add(List<Group> groups) {
    Append append = new Append(groups, calls.now);
    commands = 0;
    hasOverlapped |= !inFlight.isEmpty();
    inFlight.add(append);
    inFlightBytes += append.bytes;
    send(append);
  }

  private void send(Append append) {
    RecordBatchBuilder batch =
        new RecordBatchBuilder(Compression.NONE, RecordBatch.HEADER_BYTES + append.bytes);
    for (Group group : append.groups) {
      for (Entry entry : group.entries()) {
        Record it = entry.record();
        batch.append(it.timestamp(), it.key(), it.value(), it.headers());
      }
    }
    long offset =
        append == inFlight.peek() ? 0 : append.groups.get(0).entries().get(0).record().offset();
    append.response = null;
    calls.askLog(
        new ProduceRequest(applied.partition(), epoch, Acks.ALL, batch.build(offset, -1)),
        response -> answered(append, response));
  }

  private void answered(Append append, ProduceResponse response) {
    append.response = response;
    if (append.isRefused()) {
      retryAt = calls.now + RETRY_BACKOFF_MS * 1_000_000L;
    }
    while (!inFlight.isEmpty()
        && inFlight.peek().response != null
        && !inFlight.peek().isRefused()) {
      Append oldest = inFlight.remove();
      inFlightBytes -= oldest.bytes;
      replies = 0;
      ended.accept(oldest.groups, oldest.response);
      pacer.ended(oldest.startedAt, replies, commands, calls.now);
    }
  }

  void retryRefused() {
    if (calls.now >= retryAt) {
      retryAt = Long.MAX_VALUE;
      inFlight.stream().filter(Append::isRefused).forEach(this::send);
    }
  }

  /**
   * Slow disks and large batches also make appends long. A leadership check goes the same way
   * without them, and so shows whether the network is the limit. It names the epoch, so the replica
   * removes no follower for it. Call it at each tick.
   */
  void probe() {
    if (hasOverlapped && !isProbing && pacer.isFar()) {
      hasOverlapped = false;
      isProbing = true;
      long sentAt = calls.now;
      calls.askLog(
          new ListOffsetsRequest(
              applied.partition(), epoch, ListOffsetsRequest.Position.LATEST, -1),
          response -> {
            isProbing = false;
            if (response.error() == ErrorCode.NONE) {
              pacer.probed(sentAt, calls.now);
            }
          });
    }
  }

  long nextDeadline() {
    return pacer.nextDeadline(calls.now);
  }
}
