package io.tidemark.internal.partition.actor;

import akka.actor.typed.ActorRef;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.partition.ReplicaStatus;
import io.tidemark.internal.partition.leader.ProduceValidation;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.partition.model.WaitingReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.replication.ReadableRange;
import io.tidemark.internal.replication.ReplicaWait;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A thread-safe registry of the partition replicas that run in this process. Network listeners, the
 * consumer group and transaction coordinators, and monitoring use it to reach a replica or read its
 * offsets without going through the broker's actor. The registry tracks the requests that it passes
 * on, and fails them if the replica stops, so that their callers do not wait forever. It also
 * routes the commands and queries for state machines and the replicated journal to the partition's
 * standby.
 */
public final class LocalReplicas {
  /**
   * A request from this process that has already passed the {@code RequestGate}.
   *
   * @param internal whether it comes from a coordinator on this broker. Only such requests can
   *     write to an internal topic. The flag is not part of the wire format, so clients cannot set
   *     it
   * @param callback receives the response on the replica's thread; receives nothing when the
   *     replica stops
   */
  public record Request(
      ReplicaRequest<?> request, boolean internal, Consumer<ReplicaResponse> callback)
      implements PartitionReplicaMessage {

    @SuppressWarnings("unchecked")
    static <A extends ReplicaResponse> Request of(
        ReplicaRequest<A> request, boolean internal, Consumer<A> callback) {
      return new Request(request, internal, response -> callback.accept((A) response));
    }
  }

  /**
   * Delivers a {@link ReplicaInput.LimitCompaction}, which must be sent again if the replica
   * restarts.
   */
  record LimitCompaction(ReplicaInput.LimitCompaction limit) implements PartitionReplicaMessage {}

  private static final String STOPPED =
      "the replica has stopped; it is unknown whether the record was written";

  /** A running replica and its pending requests. */
  private record RunningReplica(
      ActorRef<ReplicaMessage> ref,
      Set<PendingRequest<?>> pending,
      ReplicaOffsets offsets,
      AtomicReference<ReplicaTopicConfig> topicConfig) {}

  /**
   * A request and its callback. Only the thread that removes it from the replica's pending set may
   * respond, so the caller gets exactly one response.
   */
  private static final class PendingRequest<A extends ReplicaResponse> {
    private final ReplicaRequest<A> request;
    private final Consumer<A> callback;

    PendingRequest(ReplicaRequest<A> request, Consumer<A> callback) {
      this.request = request;
      this.callback = callback;
    }

    void reject(String reason) {
      callback.accept(
          request.errorResponse(ErrorCode.NOT_LEADER_OR_FOLLOWER, CurrentLeader.UNKNOWN, reason));
    }
  }

  private final Map<PartitionId, RunningReplica> running = new ConcurrentHashMap<>();

  private final Map<PartitionId, BiConsumer<SessionRequest, Consumer<Response>>> standbys =
      new ConcurrentHashMap<>();

  private volatile Supplier<List<PartitionId>> loadedPartitions = List::of;

  private volatile Consumer<PartitionId> leadershipListener = partition -> {};

  /**
   * Sets the listener that learns when a partition's {@link #lastLedEpoch} has changed. It runs on
   * the replica's thread, and must not block.
   */
  public void setLeadershipListener(Consumer<PartitionId> listener) {
    leadershipListener = listener;
  }

  void reportLeadershipStarted(PartitionId partition) {
    leadershipListener.accept(partition);
  }

  /** Registers the standby that receives the partition's commands and queries from now on. */
  public void attachStandby(
      PartitionId partition, BiConsumer<SessionRequest, Consumer<Response>> standby) {
    standbys.put(partition, standby);
  }

  public void detachStandby(PartitionId partition) {
    standbys.remove(partition);
  }

  /** Sets the function that lists the partitions whose standbys have loaded their state. */
  public void setLoadedPartitions(Supplier<List<PartitionId>> source) {
    loadedPartitions = source;
  }

  /** Returns the partitions whose standbys have loaded their state. */
  public List<PartitionId> loadedPartitions() {
    return loadedPartitions.get();
  }

  /** Passes a command or query to the partition's standby, or rejects it if there is none. */
  public void sendToStandby(SessionRequest request, Consumer<Response> callback) {
    BiConsumer<SessionRequest, Consumer<Response>> standby = standbys.get(request.partition());
    if (standby == null) {
      String reason = "the node of this replica has not started this type; call init on each node";
      callback.accept(request.errorResponse(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, reason));
    } else {
      standby.accept(request, callback);
    }
  }

  /** Passes a compaction limit to the partition's replica, or drops it if no replica is running. */
  public void limitCompaction(PartitionId partition, ReplicaInput.LimitCompaction limit) {
    ActorRef<ReplicaMessage> replica = find(partition);
    if (replica != null) {
      replica.tell(new LimitCompaction(limit));
    }
  }

  /** Registers a running replica, and returns the object in which it publishes its offsets. */
  ReplicaOffsets register(PartitionId partition, ActorRef<ReplicaMessage> replica) {
    ReplicaOffsets offsets = new ReplicaOffsets();
    RunningReplica replaced =
        running.put(
            partition,
            new RunningReplica(
                replica, ConcurrentHashMap.newKeySet(), offsets, new AtomicReference<>()));
    if (replaced != null) {
      // Its waiting callers would otherwise never learn of the new replica's records.
      replaced.offsets().readableRange().publish(null);
    }
    return offsets;
  }

  /**
   * Publishes the topic settings that a replica uses, so that other threads can validate its
   * batches.
   */
  void publishTopicConfig(PartitionId partition, ReplicaTopicConfig topicConfig) {
    RunningReplica replica = running.get(partition);
    if (replica != null) {
      replica.topicConfig().set(topicConfig);
    }
  }

  /**
   * Removes a replica and fails its pending requests, unless a new one of the same partition has
   * already been added.
   */
  void unregister(PartitionId partition, ActorRef<ReplicaMessage> replica) {
    RunningReplica stopped = running.get(partition);
    if (stopped != null && stopped.ref().equals(replica)) {
      running.remove(partition, stopped);
      stopped.pending().forEach(each -> reject(stopped, each));
      stopped.offsets().readableRange().publish(null);
    }
  }

  /** Fails a request to a stopped replica, unless the request already has its response. */
  private static void reject(RunningReplica stopped, PendingRequest<?> pending) {
    if (stopped.pending().remove(pending)) {
      pending.reject(STOPPED);
    }
  }

  /** Returns the last epoch in which the running replica has served as the leader; −1 for none. */
  public int lastLedEpoch(PartitionId partition) {
    RunningReplica replica = running.get(partition);
    return replica == null ? -1 : replica.offsets().lastLedEpoch();
  }

  /** Returns what consumers can read of the replica, or null if none with a log is running. */
  public @Nullable ReadableRange readableRange(PartitionId partition) {
    RunningReplica replica = running.get(partition);
    return replica == null ? null : replica.offsets().readableRange().current();
  }

  /**
   * Runs the callback once, as soon as the replica's {@link #readableRange} has changed for a
   * consumer with this isolation level.
   *
   * @return the action that cancels the wait
   */
  public Runnable awaitChange(
      PartitionId partition, ReadableRange seen, IsolationLevel isolation, Runnable onChange) {
    RunningReplica replica = running.get(partition);
    if (replica == null) {
      onChange.run();
      return () -> {};
    }
    return replica.offsets().readableRange().awaitChange(seen, isolation, onChange);
  }

  /** Returns the actor of the partition's replica, or null if none runs here. */
  public @Nullable ActorRef<ReplicaMessage> find(PartitionId partition) {
    RunningReplica replica = running.get(partition);
    return replica == null ? null : replica.ref();
  }

  /**
   * Sends a request to the local replica.
   *
   * @param callback receives exactly one response, even if the replica stops
   * @param <A> type of the response
   */
  public <A extends ReplicaResponse> void send(ReplicaRequest<A> request, Consumer<A> callback) {
    send(request, false, callback);
  }

  /**
   * Sends a produce request to the local replica, but first validates a compressed batch on the
   * caller's thread. Even a small batch can take long to decompress, and the replica's thread also
   * serves the followers.
   *
   * @return how many bytes it has decompressed
   */
  public int produce(ProduceRequest request, Consumer<ProduceResponse> callback) {
    RunningReplica replica = running.get(request.partition());
    ReplicaTopicConfig topicConfig = replica == null ? null : replica.topicConfig().get();
    if (topicConfig == null || !RecordBatch.isFirstBatchCompressed(request.batches())) {
      send(request, callback);
      return 0;
    }
    ProduceValidation validation = ProduceValidation.of(request.batches(), topicConfig);
    if (validation.batch() == null) {
      callback.accept(
          request.errorResponse(validation.error(), CurrentLeader.UNKNOWN, validation.reason()));
    } else {
      send(request.withValidatedBatch(validation.batch().buffer()), callback);
    }
    return validation.decompressedBytes();
  }

  /**
   * Sends a request to the local replica or its standby. The callback receives exactly one
   * response, which is an error if the replica is not running or stops.
   *
   * @param internal whether the request comes from a coordinator of this broker
   */
  public <A extends ReplicaResponse> void send(
      ReplicaRequest<A> request, boolean internal, Consumer<A> callback) {
    RunningReplica replica = running.get(request.partition());
    PendingRequest<A> pending = new PendingRequest<>(request, callback);
    if (replica == null) {
      pending.reject("this broker runs no replica of the partition; nothing was written");
      return;
    }
    replica.pending().add(pending);
    Request tracked =
        Request.of(
            request,
            internal,
            response -> {
              if (replica.pending().remove(pending)) {
                callback.accept(response);
              }
            });
    if (request instanceof SessionRequest sessionRequest) {
      sendToStandby(
          sessionRequest, response -> tracked.callback().accept((ReplicaResponse) response));
    } else {
      replica.ref().tell(tracked);
    }
    if (running.get(request.partition()) != replica) {
      // The replica may have stopped before this request was added, and would not respond to it.
      reject(replica, pending);
    }
  }

  /** Combines a replica's published offsets with the log failure that its broker has recorded. */
  public ReplicaStatus status(PartitionId partition, @Nullable String failure, boolean damaged) {
    RunningReplica replica = running.get(partition);
    return (replica == null ? new ReplicaOffsets() : replica.offsets())
        .status(partition, failure, damaged);
  }

  /** Returns what the partition's replica is waiting for, or null if it is serving. */
  public @Nullable WaitingReplica findWaiting(PartitionId partition) {
    RunningReplica replica = running.get(partition);
    if (replica == null) {
      return WaitingReplica.NOT_STARTED;
    }
    ReplicaWait wait = replica.offsets().waitsFor();
    return wait == null ? null : new WaitingReplica(wait, replica.offsets().endOffset());
  }

  /**
   * Returns the longest time for which a follower of one of this node's leaders has lagged behind.
   */
  public long maxFollowerLagMs() {
    return running.values().stream().mapToLong(it -> it.offsets().followerLagMs()).max().orElse(0);
  }
}
