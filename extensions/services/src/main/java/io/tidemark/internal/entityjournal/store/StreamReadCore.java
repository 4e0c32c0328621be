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
  private static final long RETRY_BACKOFF_NANOS = MILLISECONDS.toNanos(50);

  /**
   * Gives the core access to metadata and messaging. Its methods must not call back into the core.
   */
  public interface Port {
    MetadataImage image();

    /**
     * Sends a read to a broker. Its response, if one arrives, must be passed to {@link
     * StreamReadCore#handleResponse}.
     */
    void send(int broker, long requestId, ReadStreamRequest request);
  }

  private static final class Read {
    private final int partition;
    private final StreamWalk walk;
    private final Consumer<ReadStreamResponse> onResponse;
    private int attempts;
    private boolean hasTriedAllReplicas;
    private ErrorCode lastError = ErrorCode.LEADER_NOT_AVAILABLE;

    Read(int partition, StreamWalk walk, Consumer<ReadStreamResponse> onResponse) {
      this.partition = partition;
      this.walk = walk;
      this.onResponse = onResponse;
    }
  }

  private final String topic;
  private final int localBrokerId;
  private final long attemptTimeoutNanos;
  private final Port port;
  private final InFlightRequests<Read> reads =
      new InFlightRequests<>(new RequestIdGenerator(1), MAX_READS);

  /**
   * Creates a core that reads from the replicas of a journal's topic.
   *
   * @param attemptTimeoutNanos how long to wait for a replica's response before trying the next
   *     replica
   */
  public StreamReadCore(String topic, int localBrokerId, long attemptTimeoutNanos, Port port) {
    this.topic = topic;
    this.localBrokerId = localBrokerId;
    this.attemptTimeoutNanos = attemptTimeoutNanos;
    this.port = port;
  }

  /**
   * Starts reading one page of an entity's records. The callback runs once, with the page or with
   * an error.
   */
  public void read(
      int partition,
      StreamWalk walk,
      Consumer<ReadStreamResponse> onResponse,
      long now,
      long deadline) {
    if (reads.size() >= MAX_READS) {
      onResponse.accept(ReadStreamResponse.failed(ErrorCode.REQUEST_TIMED_OUT));
    } else {
      send(reads.add(new Read(partition, walk, onResponse), deadline), now);
    }
  }

  /**
   * Sends a read to the next replica, or schedules a retry if the metadata names no replica that
   * could serve it.
   */
  private void send(Entry<Read> pending, long now) {
    Read read = pending.value();
    MetadataImage image = port.image();
    var topicImage = image.topicsByName().get(topic);
    PartitionId id = topicImage == null ? null : new PartitionId(topicImage.id(), read.partition);
    PartitionState state = id == null ? null : image.partition(id);
    List<Integer> replicas = state == null ? List.of() : replicasToTry(state, image);
    if (id == null || replicas.isEmpty()) {
      pending.state().retryAt(now + RETRY_BACKOFF_NANOS);
      return;
    }
    int broker = replicas.get(read.attempts++ % replicas.size());
    read.hasTriedAllReplicas = read.attempts >= replicas.size();
    read.lastError = ErrorCode.REQUEST_TIMED_OUT;
    // Let the replica queue the read until shortly after it would be asked again, because without
    // that retry another replica must have responded. Also leave one attempt's time before the
    // deadline, since a read that starts later would finish too late.
    long maxWaitNanos =
        Math.min(
            (replicas.size() + 1) * attemptTimeoutNanos,
            pending.deadline() - now - attemptTimeoutNanos);
    var request =
        new ReadStreamRequest(id, read.walk, (int) NANOSECONDS.toMillis(Math.max(0, maxWaitNanos)));
    port.send(broker, pending.state().beginAttempt(now + attemptTimeoutNanos), request);
  }

  /**
   * Returns the registered brokers to try, in order: this node if it is in sync, the leader, and
   * the other in-sync replicas.
   */
  private List<Integer> replicasToTry(PartitionState state, MetadataImage image) {
    return Stream.concat(Stream.of(localBrokerId, state.leader()), state.isr().stream())
        .filter(it -> it == state.leader() || state.isr().contains(it))
        .filter(it -> image.brokers().containsKey(it))
        .distinct()
        .toList();
  }

  /**
   * Completes a read with a replica's response, or tries the next replica after an error. Missing
   * records are reported only once every replica has been tried.
   */
  public void handleResponse(long requestId, ReadStreamResponse response, long now) {
    Entry<Read> pending = reads.get(requestId);
    if (pending == null) {
      return;
    }
    Read read = pending.value();
    read.lastError = response.error();
    if (response.error() == ErrorCode.NONE
        || (response.error() == ErrorCode.OFFSET_OUT_OF_RANGE && read.hasTriedAllReplicas)) {
      reads.remove(requestId);
      read.onResponse.accept(response);
    } else if (read.hasTriedAllReplicas) {
      pending.state().retryAt(now + RETRY_BACKOFF_NANOS);
    } else {
      send(pending, now);
    }
  }

  /** Retries and times out reads. Call this about every 50 ms unless the core is idle. */
  public void handleTimePassed(long now) {
    reads.retryOrExpire(
        now,
        pending -> send(pending, now),
        it -> it.onResponse.accept(ReadStreamResponse.failed(it.lastError)));
  }

  public boolean isIdle() {
    return reads.isEmpty();
  }
}
