package io.tidemark.internal.replica.actor;

import org.jspecify.annotations.Nullable;
import akka.actor.typed.ActorRef;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.replica.ReplicaStatus;
import io.tidemark.internal.replica.leader.ProduceValidation;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replica.model.ReplicaTopicConfig;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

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
   * @param answer receives the response on the replica's thread; receives nothing when the replica
   *     stops
   */
  public record Request(
      ReplicaRequest<?> request, boolean internal, Consumer<ReplicaResponse> answer)
      implements ReplicaMessage.Local {

    @SuppressWarnings("unchecked")
    static <A extends ReplicaResponse> Request of(
        ReplicaRequest<A> request, boolean internal, Consumer<A> answer) {
      return new Request(request, internal, response -> answer.accept((A) response));
    }
  }

  /**
   * Delivers a {@link ReplicaInput.LimitCompaction}, which must be sent again if the replica
   * restarts.
   */
  record LimitCompaction(ReplicaInput.LimitCompaction limit) implements ReplicaMessage.Local {}

  private static final String STOPPED =
      "the replica has stopped; it is unknown whether the record was written";

  /** A running replica and its pending requests. */
  private record Running(
      ActorRef<ReplicaMessage> ref,
      Set<Pending<?>> pending,
      ReplicaOffsets offsets,
      AtomicReference<ReplicaTopicConfig> rules) {}

  /**
   * A request and its callback. Only the thread that removes it from the replica's pending set may
   * respond, so the caller gets exactly one response.
   */
  private static final class Pending<A extends ReplicaResponse> {
    private final ReplicaRequest<A> request;
    private final Consumer<A> answer;

    Pending(ReplicaRequest<A> request, Consumer<A> answer) {
      this.request = request;
      this.answer = answer;
    }

    void refuse(String reason) {
      answer.accept(
          request.refused(ErrorCode.NOT_LEADER_OR_FOLLOWER, CurrentLeader.UNKNOWN, reason));
    }
  }

  private final Map<PartitionId, Running> running = new ConcurrentHashMap<>();

  private final Map<PartitionId, BiConsumer<SessionRequest, Consumer<Response>>> standbys =
      new ConcurrentHashMap<>();

  private volatile Supplier<List<PartitionId>> loaded = List::of;
  private volatile Supplier<List<PartitionId>> calling = List::of;

  /** Registers the standby that receives the partition's commands and queries from now on. */
  public void attach(
      PartitionId partition, BiConsumer<SessionRequest, Consumer<Response>> standby) {
    standbys.put(partition, standby);
  }

  public void detach(PartitionId partition) {
    standbys.remove(partition);
  }

  /** Sets the function that lists the partitions whose standbys have loaded their state. */
  public void setLoaded(Supplier<List<PartitionId>> source) {
    loaded = source;
  }

  /** Sets the function that lists the partitions whose standbys may be running external calls. */
  public void setCalling(Supplier<List<PartitionId>> source) {
    calling = source;
  }

  /** Returns the partitions whose standbys may be running external calls. */
  public List<PartitionId> calling() {
    return calling.get();
  }

  /** Returns the partitions whose standbys have loaded their state. */
  public List<PartitionId> loaded() {
    return loaded.get();
  }

  /** Passes a command or query to the partition's standby, or rejects it if there is none. */
  public void askStandby(SessionRequest request, Consumer<Response> answer) {
    BiConsumer<SessionRequest, Consumer<Response>> standby = standbys.get(request.partition());
    if (standby == null) {
      String reason = "the node of this replica has not started this type; call init on each node";
      answer.accept(request.refused(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, reason));
    } else {
      standby.accept(request, answer);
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
  ReplicaOffsets enter(PartitionId partition, ActorRef<ReplicaMessage> replica) {
    ReplicaOffsets offsets = new ReplicaOffsets();
    running.put(
        partition,
        new Running(replica, ConcurrentHashMap.newKeySet(), offsets, new AtomicReference<>()));
    return offsets;
  }

  /** Publishes the topic settings that a replica uses, so that other threads can validate its batches. */
  void applies(PartitionId partition, ReplicaTopicConfig rules) {
    Running found = running.get(partition);
    if (found != null) {
      found.rules().set(rules);
    }
  }

  /** Removes a replica and fails its pending requests, unless a new one of the same partition has already been added. */
  void leave(PartitionId partition, ActorRef<ReplicaMessage> replica) {
    Running left = running.get(partition);
    if (left != null && left.ref().equals(replica)) {
      running.remove(partition, left);
      left.pending().forEach(each -> refuse(left, each));
    }
  }

  /** Fails a request to a stopped replica, unless the request already has its response. */
  private static void refuse(Running left, Pending<?> pending) {
    if (left.pending().remove(pending)) {
      pending.refuse(STOPPED);
    }
  }

  /** Returns the last epoch in which the running replica has served as the leader; −1 for none. */
  public int ledEpoch(PartitionId partition) {
    Running found = running.get(partition);
    return found == null ? -1 : found.offsets().ledEpoch();
  }

  /** Returns the actor of the partition's replica, or null if none runs here. */
  public @Nullable ActorRef<ReplicaMessage> find(PartitionId partition) {
    Running found = running.get(partition);
    return found == null ? null : found.ref();
  }

  /**
   * Sends a request to the local replica.
   *
   * @param answer receives exactly one response, even if the replica stops
   * @param <A> type of the response
   */
  public <A extends ReplicaResponse> void ask(ReplicaRequest<A> request, Consumer<A> answer) {
    ask(request, false, answer);
  }

  /**
   * Sends a produce request to the local replica, but first validates a compressed batch on the caller's thread. Even a small batch can
   * take long to decompress, and the replica's thread also serves the followers.
   *
   * @return how many bytes it has decompressed
   */
  public int produce(ProduceRequest request, Consumer<ProduceResponse> answer) {
    Running found = running.get(request.partition());
    ReplicaTopicConfig rules = found == null ? null : found.rules().get();
    if (rules == null || !RecordBatch.isCompressedIn(request.batches())) {
      ask(request, answer);
      return 0;
    }
    ProduceValidation check = ProduceValidation.of(request.batches(), rules);
    if (check.batch() == null) {
      answer.accept(request.refused(check.error(), CurrentLeader.UNKNOWN, check.reason()));
    } else {
      ask(request.withChecked(check.batch().buffer()), answer);
    }
    return check.decompressedBytes();
  }

  /**
   * Sends a request to the local replica or its standby. The callback receives exactly one response, which is an error if the replica is not running or stops.
   *
   * @param internal whether the request comes from a coordinator of this broker
   */
  public <A extends ReplicaResponse> void ask(
      ReplicaRequest<A> request, boolean internal, Consumer<A> answer) {
    Running found = running.get(request.partition());
    Pending<A> pending = new Pending<>(request, answer);
    if (found == null) {
      pending.refuse("this broker runs no replica of the partition; nothing was written");
      return;
    }
    found.pending().add(pending);
    Request once =
        Request.of(
            request,
            internal,
            response -> {
              if (found.pending().remove(pending)) {
                answer.accept(response);
              }
            });
    if (request instanceof SessionRequest call) {
      askStandby(call, response -> once.answer().accept((ReplicaResponse) response));
    } else {
      found.ref().tell(once);
    }
    if (running.get(request.partition()) != found) {
      // The replica may have stopped before this request was added, and would not respond to it.
      refuse(found, pending);
    }
  }

  /** Combines a replica's published offsets with the log failure that its broker has recorded. */
  public ReplicaStatus status(PartitionId partition, @Nullable String failure, boolean damaged) {
    Running found = running.get(partition);
    return (found == null ? new ReplicaOffsets() : found.offsets())
        .status(partition, failure, damaged);
  }

  /** Returns the longest time for which a follower of one of this node's leaders has lagged behind. */
  public long maxFollowerLagMs() {
    return running.values().stream().mapToLong(it -> it.offsets().followerLagMs()).max().orElse(0);
  }
}
