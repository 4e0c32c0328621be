package io.tidemark.internal.kafka.partition;

import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.kafka.partition.SessionPartition.Position;
import io.tidemark.internal.metadata.AclsImage;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.message.FetchRequestData;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that one Kafka consumer reads from this node (KIP-227), and which of them may have
 * something new. Without a session, each record would cost a read of all the consumer's partitions.
 * A request without a session gets one that is closed with its response. This class is thread-safe.
 *
 * <p>Invariant: each partition is either due to be read, or has been handed to the current request,
 * or has one wait at its replica. That wait outlasts the request, so an idle partition costs later
 * requests nothing.
 */
final class FetchSession {
  /**
   * How often an idle partition is read from a follower. The follower gets prompt updates of the
   * high watermark only while it has seen a consumer's fetch within the last five seconds.
   */
  static final long FOLLOWER_READ_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** What a read's result depends on, apart from the partition's position and its replica. */
  record ReadConditions(IsolationLevel isolation, AclsImage acls) {}

  private record Wait(Runnable cancel, boolean isAtFollower) {}

  private final Map<SessionPartition.Key, SessionPartition> partitions = new LinkedHashMap<>();
  private final Map<SessionPartition, Wait> waits = new HashMap<>();

  /** The partitions to read, in the order in which they get room in a response. */
  private Set<SessionPartition> due = new LinkedHashSet<>();

  /** Wakes the current request; null between requests. */
  private @Nullable Runnable onDue;

  private @Nullable ReadConditions conditions;
  private long followersReadAtNanos;
  private long heapBytes;
  private boolean isClosed;
  private boolean closesAfterRequest;

  FetchSession(long nowNanos) {
    this.followersReadAtNanos = nowNanos;
  }

  /** Adds or moves the partitions that a request lists, and removes those that it has dropped. */
  synchronized void update(FetchRequestData request) {
    for (var topic : request.topics()) {
      for (var requested : topic.partitions()) {
        SessionPartition.Key key =
            new SessionPartition.Key(topic.topic(), topic.topicId(), requested.partition());
        SessionPartition partition = partitions.get(key);
        if (partition == null) {
          partition = new SessionPartition(key, Position.of(requested));
          partitions.put(key, partition);
          heapBytes += key.heapBytes();
        } else {
          partition.moveTo(Position.of(requested));
        }
        markDue(partition);
      }
    }
    for (var topic : request.forgottenTopicsData()) {
      topic
          .partitions()
          .forEach(it -> remove(new SessionPartition.Key(topic.topic(), topic.topicId(), it)));
    }
  }

  private void remove(SessionPartition.Key key) {
    SessionPartition partition = partitions.remove(key);
    if (partition != null) {
      cancelWait(partition);
      due.remove(partition);
      heapBytes -= key.heapBytes();
    }
  }

  private void markDue(SessionPartition partition) {
    cancelWait(partition);
    due.add(partition);
  }

  private void cancelWait(SessionPartition partition) {
    Wait wait = waits.remove(partition);
    if (wait != null) {
      wait.cancel().run();
    }
  }

  /**
   * Begins a request, which has the session to itself until {@link #finishRequest}.
   *
   * @param wake runs on any thread when a partition has become due, or the session is closed
   */
  synchronized void beginRequest(ReadConditions current, Runnable wake) {
    onDue = wake;
    if (!current.equals(conditions)) {
      // For example, a consumer must learn that it has lost its access to an idle partition.
      partitions.values().forEach(this::markDue);
    }
    conditions = current;
  }

  /** Hands the partitions that are due to the current request. */
  synchronized Set<SessionPartition> pollDue(long nowNanos) {
    if (nowNanos - followersReadAtNanos >= FOLLOWER_READ_INTERVAL_NANOS) {
      followersReadAtNanos = nowNanos;
      waits.entrySet().stream()
          .filter(it -> it.getValue().isAtFollower())
          .map(Map.Entry::getKey)
          .toList()
          .forEach(this::markDue);
    }
    Set<SessionPartition> polled = due;
    due = new LinkedHashSet<>();
    return polled;
  }

  /**
   * Leaves a partition alone until its replica changes.
   *
   * @param beginWait registers the given callback with the replica, and returns what cancels it
   */
  synchronized void awaitChange(
      SessionPartition partition, boolean isAtFollower, UnaryOperator<Runnable> beginWait) {
    if (!isClosed) {
      cancelWait(partition);
      waits.put(partition, new Wait(beginWait.apply(() -> readAgain(partition)), isAtFollower));
    }
  }

  /** Makes a partition due, and wakes the current request. */
  void readAgain(SessionPartition partition) {
    Runnable wake;
    synchronized (this) {
      // The replica may have begun this call before the partition was removed.
      if (!partition.equals(partitions.get(partition.key()))) {
        return;
      }
      markDue(partition);
      wake = onDue;
    }
    // The request goes on to read on this thread, so it must not run under the lock.
    if (wake != null) {
      wake.run();
    }
  }

  /**
   * Ends the current request. Partitions that have returned records go to the end of the line, so
   * that a few busy ones cannot fill every response (KIP-74).
   */
  synchronized void finishRequest(List<PartitionFetch> fetches) {
    onDue = null;
    if (closesAfterRequest || isClosed) {
      close();
      return;
    }
    for (PartitionFetch fetch : fetches) {
      if (fetch.sizeInBytes() == 0 && !fetch.isIdle()) {
        markDue(fetch.partition());
      }
    }
    for (PartitionFetch fetch : fetches) {
      if (fetch.sizeInBytes() > 0) {
        due.remove(fetch.partition());
        markDue(fetch.partition());
      }
    }
  }

  /** Makes the next request the session's last, because no later request can name the session. */
  synchronized void closeAfterRequest() {
    closesAfterRequest = true;
  }

  /** Cancels all waits, and lets a waiting request respond. */
  void close() {
    Runnable wake;
    synchronized (this) {
      isClosed = true;
      waits.values().forEach(wait -> wait.cancel().run());
      waits.clear();
      partitions.clear();
      due.clear();
      wake = onDue;
    }
    if (wake != null) {
      wake.run();
    }
  }

  synchronized boolean hasDuePartitions() {
    return !due.isEmpty();
  }

  /** Returns whether there is no partition to wait for, which is also true of a closed session. */
  synchronized boolean isEmpty() {
    return partitions.isEmpty();
  }

  synchronized boolean hasRequestInProgress() {
    return onDue != null;
  }

  /** Returns the estimated heap of the partitions, as of the last {@link #update}. */
  synchronized long heapBytes() {
    return heapBytes;
  }
}
