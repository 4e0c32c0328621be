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
 * (rules M1 and M25 in docs/internals/protocol.md).
 */
final class StandbyAppendPipeline {
  static final int RETRY_BACKOFF_MS = 5;

  /**
   * A probe takes as many messages as an append, so only one in this many appends may cause one.
   */
  private static final int APPENDS_PER_PROBE = 32;

  private static final class Append {
    private final List<Group> groups;
    private final int bytes;
    private final long startedAt;

    /** The replica's response; null while the produce request is outstanding. */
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
  private final LogApplier applier;
  private final CoordinatorRequestSender sender;
  private final RoundPacer pacer;
  private final BiConsumer<List<Group>, ProduceResponse> ended;
  private final Deque<Append> inFlight = new ArrayDeque<>();
  private long inFlightBytes;
  private long retryAt = Long.MAX_VALUE;

  /**
   * For the pacer: the commands received since the last append began, and the replies that the last
   * commit released.
   */
  private int commands;

  private int replies;

  /**
   * Whether work has arrived during an append since the last probe. Pipelining cannot help
   * otherwise.
   */
  private boolean hasOverlapped;

  private boolean isProbing;
  private int appendsUntilProbe;

  /**
   * @param ended gets the results in order, except for refusals that this class retries
   */
  StandbyAppendPipeline(
      int epoch,
      LogApplier applier,
      CoordinatorRequestSender sender,
      RoundPacerSettings pacing,
      BiConsumer<List<Group>, ProduceResponse> ended) {
    this.epoch = epoch;
    this.applier = applier;
    this.sender = sender;
    this.pacer = new RoundPacer(pacing);
    this.ended = ended;
  }

  /** The size at which an append counts as full, and takes no further group of records. */
  int fullBytes() {
    return applier.maxBytes() / 6;
  }

  void asked(int count) {
    commands += count;
    hasOverlapped |= !inFlight.isEmpty();
  }

  void replied(int count) {
    replies += count;
  }

  /**
   * Returns whether the next append may start now. If so, the caller must {@link #add} its records.
   */
  boolean tryStart(long uncommittedBytes) {
    long waiting = uncommittedBytes - inFlightBytes;
    return waiting > 0
        && retryAt == Long.MAX_VALUE
        && pacer.tryStart(commands, waiting >= fullBytes(), sender.nowNanos());
  }

  void add(List<Group> groups) {
    Append append = new Append(groups, sender.nowNanos());
    commands = 0;
    hasOverlapped |= !inFlight.isEmpty();
    appendsUntilProbe = Math.max(0, appendsUntilProbe - 1);
    inFlight.add(append);
    inFlightBytes += append.bytes;
    send(append);
  }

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
        new ProduceRequest(applier.partition(), epoch, Acks.ALL, batch.build(0, -1));
    if (append != inFlight.peek()) {
      request = request.withExpectedOffset(append.groups.get(0).entries().get(0).record().offset());
    }
    append.response = null;
    sender.askLog(request, response -> answered(append, response));
  }

  private void answered(Append append, ProduceResponse response) {
    append.response = response;
    if (append.isRefused()) {
      retryAt = sender.nowNanos() + RETRY_BACKOFF_MS * 1_000_000L;
    }
    while (!inFlight.isEmpty()
        && inFlight.peek().response != null
        && !inFlight.peek().isRefused()) {
      Append oldest = inFlight.remove();
      inFlightBytes -= oldest.bytes;
      replies = 0;
      ended.accept(oldest.groups, oldest.response);
      pacer.ended(oldest.startedAt, replies, commands, sender.nowNanos());
    }
  }

  void retryRefused() {
    if (sender.nowNanos() >= retryAt) {
      retryAt = Long.MAX_VALUE;
      inFlight.stream().filter(Append::isRefused).forEach(this::send);
    }
  }

  /**
   * Measures the network round trip, to find out whether pipelining would help. Append times also
   * depend on disks and batch sizes, so this times a leadership check instead. Call this at each
   * tick.
   */
  void probe() {
    if (hasOverlapped && !isProbing && appendsUntilProbe == 0 && pacer.isFar()) {
      appendsUntilProbe = APPENDS_PER_PROBE;
      hasOverlapped = false;
      isProbing = true;
      long sentAt = sender.nowNanos();
      sender.askLog(
          ListOffsetsRequest.probe(applier.partition(), epoch),
          response -> {
            isProbing = false;
            if (response.error() == ErrorCode.NONE) {
              pacer.probed(sentAt, sender.nowNanos());
            }
          });
    }
  }

  long nextDeadline() {
    return pacer.nextDeadline(sender.nowNanos());
  }
}
