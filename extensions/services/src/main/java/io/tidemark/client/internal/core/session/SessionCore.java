package io.tidemark.client.internal.core.session;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.retry.RoundPacerSettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements the client logic for one state machine type or replicated journal. It routes each
 * command or query to the queue of its partition, where requests are batched (M25) and retried
 * until they time out. Commands are numbered within a session, so that a retry does not run them
 * twice (M5).
 *
 * <p>This class performs no I/O, so that the simulator can run it. Its owner sends the requests by
 * implementing the callback interface {@link Port}. Times are monotonic nanoseconds.
 */
public final class SessionCore {

  private static final long METADATA_INTERVAL_NANOS = MILLISECONDS.toNanos(40);
  private static final long IDLE_METADATA_INTERVAL_NANOS = SECONDS.toNanos(1);
  private static final long EXPIRY_CHECK_INTERVAL_NANOS = MILLISECONDS.toNanos(50);

  /** Performs the core's I/O. No method may call back into the core. */
  public interface Port {
    /**
     * Sends a request to a broker. Pass its response, if one arrives, to {@link
     * SessionCore#handleResponse}.
     */
    void send(int broker, long requestId, SessionRequest request);

    /**
     * Requests the topic's metadata. Pass the response, if one arrives, to {@link
     * SessionCore#handleMetadata}.
     */
    void requestMetadata();

    /**
     * Reports the offset below which the replies to this client have reflected all records of a
     * partition.
     */
    void updateSeenOffset(int partition, int partitionCount, long position);
  }

  /**
   * The topic and the session settings of one client.
   *
   * @param localBroker the broker on the client's own node, whose replicas are preferred for
   *     queries; −1 for none
   * @param secret a random value that keeps other clients from using this client's sessions
   * @param sessionTimeoutNanos the time after which brokers expire an idle session
   */
  public record Setup(String topic, int localBroker, long secret, long sessionTimeoutNanos) {}

  /**
   * A broker's response to a request for the topic's metadata.
   *
   * @param topicId null when the broker does not know the topic
   */
  public record MetadataResponse(
      ErrorCode error,
      @Nullable UUID topicId,
      int maxBatchBytes,
      List<PartitionState> partitions) {}

  private record Partition(
      PartitionRequestSender sender, CommandQueue commands, List<ReadQueue> reads) {}

  private final Setup setup;
  private final Port port;
  private final List<Partition> partitions = new ArrayList<>();
  private final Map<Long, Consumer<SessionResponse>> responseHandlers = new HashMap<>();

  /** The operations whose partition cannot be computed until the topic's metadata arrives. */
  private final Deque<PendingOperation> unrouted = new ArrayDeque<>();

  private String unroutedReason = "no broker has answered";
  private RoundPacerSettings pacing = RoundPacerSettings.DEFAULT;
  private @Nullable UUID topicId;
  private long nextRequestId;
  private long metadataRequestedAt = Long.MIN_VALUE / 2;
  private long unroutedSince;
  private long nextExpiryCheckAt;
  private long now;
  private boolean isPaused;

  /**
   * The cached number of operations in all queues. Each flush resets it to 0, which forces a
   * recount.
   */
  private int queuedCount;

  public SessionCore(Setup setup, Port port) {
    this.setup = setup;
    this.port = port;
  }

  /** Replaces the batching limits in a simulation. Call this method before any other. */
  public SessionCore pacedBy(RoundPacerSettings limits) {
    pacing = limits;
    return this;
  }

  /**
   * Queues an operation without sending it. Call {@link #flush} after submitting all available
   * operations, so that they are batched.
   */
  public void submit(SessionOperation operation, long nowNanos) {
    now = nowNanos;
    if (unrouted.isEmpty()) {
      unroutedSince = nowNanos;
    }
    route(new PendingOperation(operation, nowNanos + operation.timeoutNanos()));
  }

  /**
   * Adds an operation to its partition's queue, or keeps it until the topic's metadata arrives. The
   * operation fails if it is too large or its partition does not exist.
   */
  private void route(PendingOperation pending) {
    if (partitions.isEmpty()) {
      unrouted.add(pending);
      return;
    }
    SessionOperation operation = pending.operation;
    int index = operation.partitionOf().applyAsInt(partitions.size());
    if (index < 0 || index >= partitions.size()) {
      String reason = "topic '%s' has %s partitions, but the request is for partition %s";
      pending.fail(
          ErrorCode.INVALID_PARTITIONS, reason.formatted(setup.topic(), partitions.size(), index));
      return;
    }
    Partition partition = partitions.get(index);
    int maxBytes = partition.sender().maxOperationBytes();
    if (operation.body().remaining() > maxBytes) {
      String reason =
          "it has %s bytes; allowed: %s".formatted(operation.body().remaining(), maxBytes);
      pending.fail(ErrorCode.MESSAGE_TOO_LARGE, reason);
    } else if (operation.kind() == OperationKind.COMMAND) {
      partition.commands().add(pending, getAndIncrementQueued());
    } else {
      if (operation.kind().isLinearizableRead()) {
        pending.orderAfter(partition.commands().addedCount());
      }
      for (ReadQueue reads : partition.reads()) {
        if (reads.kind() == operation.kind()) {
          reads.add(pending, getAndIncrementQueued());
          return;
        }
      }
      throw new IllegalArgumentException("a request cannot have the kind " + operation.kind());
    }
  }

  /**
   * Returns the number of operations in all queues, and then counts the one that is being added.
   */
  private int getAndIncrementQueued() {
    if (queuedCount == 0) {
      for (Partition partition : partitions) {
        queuedCount += partition.commands().size();
        for (ReadQueue reads : partition.reads()) {
          queuedCount += reads.size();
        }
      }
    }
    return queuedCount++;
  }

  /**
   * Pauses or resumes the sending of queued commands and queries. Their timeouts keep running
   * during a pause.
   */
  public void setPaused(boolean paused) {
    isPaused = paused;
  }

  /**
   * Sends the queued commands and queries that are ready, and requests the topic's metadata if it
   * is missing or may be outdated.
   */
  public void flush(long nowNanos) {
    now = nowNanos;
    queuedCount = 0;
    boolean needsMetadata = !unrouted.isEmpty();
    boolean hasPendingReads = false;
    for (Partition partition : partitions) {
      // Even during a pause, an empty queue sends keep-alives so that its session does not expire.
      if (!isPaused || partition.commands().isEmpty()) {
        partition.commands().send(now);
      }
      for (ReadQueue reads : partition.reads()) {
        if (!isPaused) {
          reads.send(partition.commands().completedCount(), now);
        }
        hasPendingReads |= !reads.isEmpty();
      }
      needsMetadata |= partition.sender().needsMetadata();
    }
    long backoffNanos =
        PartitionRequestSender.backoffAfter(
            unrouted.isEmpty() ? 0 : now - unroutedSince, METADATA_INTERVAL_NANOS);
    if (now - metadataRequestedAt >= (needsMetadata ? backoffNanos : IDLE_METADATA_INTERVAL_NANOS)
        && (needsMetadata || hasPendingReads)) {
      metadataRequestedAt = now;
      partitions.forEach(it -> it.sender().markMetadataRequested());
      port.requestMetadata();
    }
  }

  /**
   * Returns whether every partition already has commands that wait behind a request in flight. A
   * further command could only join them until a response arrives or {@link #nextDeadline} passes.
   */
  public boolean wouldQueueAnyCommand() {
    for (Partition partition : partitions) {
      if (!partition.commands().waitsBehindRequest()) {
        return false;
      }
    }
    return !partitions.isEmpty();
  }

  /**
   * Returns when {@link #flush} must next be called to send a delayed batch, or {@code NEVER} if no
   * batch is delayed. This needs a much more precise timer than the regular tick.
   */
  public long nextDeadline() {
    long next = NEVER;
    for (Partition partition : partitions) {
      next = Math.min(next, partition.commands().nextDeadline());
      for (ReadQueue reads : partition.reads()) {
        next = Math.min(next, reads.nextDeadline());
      }
    }
    return isPaused ? NEVER : next;
  }

  /**
   * Applies the topic's metadata, and sends the operations that were waiting for it. A permanent
   * error, such as a missing permission, fails all operations.
   */
  public void handleMetadata(MetadataResponse topic, long nowNanos) {
    if (topic.error() != ErrorCode.NONE) {
      if (!topic.error().isRetriable()) {
        failAll(topic.error(), "this client may not describe the topic '" + setup.topic() + "'");
      }
    } else if (topic.topicId() == null) {
      unroutedReason = "topic '%s' does not exist; no node has started it".formatted(setup.topic());
      String deleted = "topic '%s' was removed, and no node has started it since";
      partitions.forEach(it -> it.sender().markTopicMissing(deleted.formatted(setup.topic())));
    } else {
      if (!topic.topicId().equals(topicId)) {
        resetPartitions(topic.topicId(), topic.partitions().size());
      }
      for (int i = 0; i < Math.min(partitions.size(), topic.partitions().size()); i++) {
        partitions.get(i).sender().handleMetadata(topic.partitions().get(i), topic.maxBatchBytes());
      }
      while (!unrouted.isEmpty() && !partitions.isEmpty()) {
        route(unrouted.remove());
      }
    }
    flush(nowNanos);
  }

  /**
   * Creates the queues for a topic's partitions. If the topic was recreated, the operations for the
   * old topic fail first.
   */
  private void resetPartitions(UUID newTopicId, int partitionCount) {
    if (topicId != null) {
      failAll(ErrorCode.UNKNOWN_TOPIC_ID, "its topic was deleted and created again");
    }
    topicId = newTopicId;
    partitions.clear();
    // Never shed a journal's load. A failed write stops its entity, whose recovery would add more
    // load, and each entity has only one write outstanding anyway.
    boolean mayReject = !TopicName.isJournalTopic(setup.topic());

    for (int i = 0; i < partitionCount; i++) {
      int index = i;
      PartitionRequestSender sender =
          new PartitionRequestSender(
              new PartitionId(newTopicId, i),
              new Wire(),
              pacing.alwaysOverlapping(),
              seenOffset -> port.updateSeenOffset(index, partitionCount, seenOffset));
      port.updateSeenOffset(i, partitionCount, 0);
      partitions.add(
          new Partition(
              sender,
              new CommandQueue(
                  sender,
                  new AdmissionControl(mayReject),
                  setup.secret(),
                  setup.sessionTimeoutNanos()),
              Stream.of(
                      OperationKind.READ,
                      OperationKind.READ_LEADER,
                      OperationKind.READ_LOCAL,
                      OperationKind.WATCH)
                  .map(
                      kind ->
                          new ReadQueue(
                              kind,
                              sender,
                              new AdmissionControl(mayReject && kind != OperationKind.WATCH),
                              kind == OperationKind.READ_LEADER ? -1 : setup.localBroker()))
                  .toList()));
    }
  }

  /**
   * Passes a response to the queue that sent the request. Duplicate responses and responses to
   * cancelled requests are ignored.
   */
  public void handleResponse(long requestId, SessionResponse response, long nowNanos) {
    now = nowNanos;
    Consumer<SessionResponse> handler = responseHandlers.remove(requestId);
    if (handler != null) {
      handler.accept(response);
    }
  }

  /**
   * Restarts the timeouts of the operations that wait for the topic's metadata, because the cluster
   * is being restored from a backup.
   */
  public void extendTimeoutsDuringRestore(long nowNanos) {
    unrouted.forEach(it -> it.restartTimeout(nowNanos));
  }

  /**
   * Handles timeouts and retries. Call this method every 20 ms while operations are pending, and
   * otherwise every second.
   */
  public void handleTimePassed(long nowNanos) {
    now = nowNanos;
    if (now >= nextExpiryCheckAt) {
      nextExpiryCheckAt = now + EXPIRY_CHECK_INTERVAL_NANOS;
      unrouted.removeIf(it -> it.expire(now, unroutedReason));
      for (Partition partition : partitions) {
        partition.commands().expire(now);
        partition.reads().forEach(it -> it.expire(now));
      }
    }
    partitions.forEach(it -> it.sender().handleTimePassed(now));
    flush(now);
  }

  public void failAll(ErrorCode error, String reason) {
    unrouted.forEach(it -> it.fail(error, reason));
    unrouted.clear();
    for (Partition partition : partitions) {
      partition.commands().failAll(error, reason);
      partition.reads().forEach(it -> it.failAll(error, reason));
    }
  }

  private final class Wire implements PartitionRequestSender.Wire {
    @Override
    public long register(Consumer<SessionResponse> handler) {
      responseHandlers.put(nextRequestId, handler);
      return nextRequestId++;
    }

    @Override
    public void cancel(long requestId) {
      responseHandlers.remove(requestId);
    }

    @Override
    public void send(int broker, long requestId, SessionRequest request) {
      port.send(broker, requestId, request);
    }

    @Override
    public long now() {
      return now;
    }
  }
}
