package io.tidemark.internal.entityjournal.store;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.retry.InFlightRequests;
import io.tidemark.internal.retry.InFlightRequests.Entry;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Chooses the replica from which a node reads an entity's journal records, and retries failed
 * reads.
 *
 * <p>It tries the local replica if that is in sync, then the leader, and then the other in-sync
 * replicas. The first successful response counts, even from an earlier attempt, so one slow or
 * damaged disk delays an entity's recovery without failing it. This class performs no I/O, and its
 * times are monotonic nanoseconds.
 */
public final class StreamReadCore {
  private static final int MAX_READS = 100_000;
  private static final long PAUSE_NANOS = MILLISECONDS.toNanos(50);

  /**
   * Gives the core access to metadata and messaging. Its methods must not call back into the core.
   */
  public interface Port {
    MetadataImage image();

    /**
     * Sends a read to a broker. Its response, if one arrives, must be passed to {@link StreamReadCore#answered}.
     */
    void send(int broker, long requestId, ReadStreamRequest request);
  }

  private static final class Read {
    private final int partition;
    private final StreamWalk walk;
    private final Consumer<ReadStreamResponse> result;
    private int attempts;
    private boolean hasAskedAll;
    private ErrorCode lastError = ErrorCode.LEADER_NOT_AVAILABLE;

    Read(int partition, StreamWalk walk, Consumer<ReadStreamResponse> result) {
      this.partition = partition;
      this.walk = walk;
      this.result = result;
    }
  }

  private final String topic;
  private final int self;
  private final long attemptNanos;
  private final Port port;
  private final InFlightRequests<Read> reads =
      new InFlightRequests<>(new RequestIdGenerator(1), MAX_READS);

  /**
   * Creates a core that reads from the replicas of a journal's topic.
   *
   * @param attemptNanos how long to wait for a replica's response before trying the next replica
   */
  public StreamReadCore(String topic, int self, long attemptNanos, Port port) {
    this.topic = topic;
    this.self = self;
    this.attemptNanos = attemptNanos;
    this.port = port;
  }

  /** Starts reading one page of an entity's records. The callback runs once, with the page or with an error. */
  public void read(
      int partition,
      StreamWalk walk,
      Consumer<ReadStreamResponse> result,
      long now,
      long deadline) {
    if (reads.size() >= MAX_READS) {
      result.accept(ReadStreamResponse.failed(ErrorCode.REQUEST_TIMED_OUT));
    } else {
      send(reads.add(new Read(partition, walk, result), deadline), now);
    }
  }

  /** Sends a read to the next replica, or schedules a retry if the metadata names no replica that could serve it. */
  private void send(Entry<Read> call, long now) {
    Read read = call.value();
    MetadataImage image = port.image();
    var known = image.topicsByName().get(topic);
    PartitionId id = known == null ? null : new PartitionId(known.id(), read.partition);
    PartitionState state = id == null ? null : image.partition(id);
    List<Integer> order = state == null ? List.of() : orderOf(state, image);
    if (id == null || order.isEmpty()) {
      call.state().retryAt(now + PAUSE_NANOS);
      return;
    }
    int broker = order.get(read.attempts++ % order.size());
    read.hasAskedAll = read.attempts >= order.size();
    read.lastError = ErrorCode.REQUEST_TIMED_OUT;
    // Let the replica queue the read until shortly after it would be asked again, because without
    // that retry another replica must have responded. Also leave one attempt's time before the
    // deadline, since a read that starts later would finish too late.
    long maxWait =
        Math.min((order.size() + 1) * attemptNanos, call.deadline() - now - attemptNanos);
    var request = new ReadStreamRequest(id, read.walk, (int) NANOSECONDS.toMillis(Math.max(0, maxWait)));
    port.send(broker, call.state().send(now + attemptNanos), request);
  }

  /**
   * Returns the registered brokers to try, in order: this node if it is in sync, the leader, and
   * the other in-sync replicas.
   */
  private List<Integer> orderOf(PartitionState state, MetadataImage image) {
    return Stream.concat(Stream.of(self, state.leader()), state.isr().stream())
        .filter(it -> it == state.leader() || state.isr().contains(it))
        .filter(it -> image.brokers().containsKey(it))
        .distinct()
        .toList();
  }

  /** Completes a read with a replica's response, or tries the next replica after an error. Missing records are reported only once every replica has been tried. */
  public void answered(long requestId, ReadStreamResponse response, long now) {
    Entry<Read> call = reads.get(requestId);
    if (call == null) {
      return;
    }
    Read read = call.value();
    read.lastError = response.error();
    if (response.error() == ErrorCode.NONE
        || (response.error() == ErrorCode.OFFSET_OUT_OF_RANGE && read.hasAskedAll)) {
      reads.remove(requestId);
      read.result.accept(response);
    } else if (read.hasAskedAll) {
      call.state().retryAt(now + PAUSE_NANOS);
    } else {
      send(call, now);
    }
  }

  /** Retries and times out reads. Call this about every 50 ms unless the core is idle. */
  public void timePassed(long now) {
    reads.timePassed(
        now,
        call -> send(call, now),
        it -> it.result.accept(ReadStreamResponse.failed(it.lastError)));
  }

  public boolean isIdle() {
    return reads.isEmpty();
  }
}
