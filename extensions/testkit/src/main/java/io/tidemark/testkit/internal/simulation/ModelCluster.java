package io.tidemark.testkit.internal.simulation;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.client.internal.core.session.SessionCore;
import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.PushHighWatermarkRequest;
import io.tidemark.internal.protocol.replica.PushHighWatermarkResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineReply;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates three nodes that replicate one partition of a state machine type, together with the
 * network between them and their clients.
 *
 * <p>The test kit uses it to expose an application's handlers to failover and recovery. While
 * faults are enabled, it randomly crashes or isolates nodes, changes the leader, compacts the logs,
 * and drops, delays or duplicates messages. All choices come from one seeded random number
 * generator, so a run can be reproduced.
 */
public final class ModelCluster {
  private static final long REQUEST_TIMEOUT_NANOS = SECONDS.toNanos(30);
  private static final int MAX_BATCH_BYTES = 1 << 20;

  final ModelPartition partition;
  private final VirtualTime time;
  private final String topic;

  /** Begins the trace's lines, to name the partition in a simulation that can have several. */
  private final String tracePrefix;

  private final List<ModelNode> nodes = new ArrayList<>();
  private boolean hasFaults;

  /**
   * Starts three nodes for a topic with a single partition, and begins to inject faults.
   *
   * @param logicOfNode returns the handlers for a node ID, starting at 1. It is called again after
   *     each restart, so that a node can change its release
   */
  public ModelCluster(VirtualTime time, IntFunction<MachineLogic<?>> logicOfNode) {
    this(
        ModelPartition.create(new ModelTopics(time), logicOfNode.apply(1).name(), 1).get(0),
        /* tracePrefix= */ "",
        logicOfNode);
    startFaults(500);
  }

  ModelCluster(
      ModelPartition partition, String tracePrefix, IntFunction<MachineLogic<?>> logicOfNode) {
    this.time = partition.topics.time;
    this.topic = partition.topics.image().requireTopic(partition.id.topicId()).name();
    this.partition = partition;
    this.tracePrefix = tracePrefix;
    for (int id : ModelPartition.NODE_IDS) {
      nodes.add(new ModelNode(id, partition, new SimulatedNetwork(), () -> logicOfNode.apply(id)));
    }
    nodes.forEach(ModelNode::start);
    electRandomLeader();
  }

  void startFaults(int maxIntervalMs) {
    hasFaults = true;
    time.repeatWhile(maxIntervalMs, () -> hasFaults, this::injectFault);
  }

  /** Adds a line to the trace that a failed test shows. */
  private void trace(String text) {
    time.trace(() -> tracePrefix + text);
  }

  /** Stops injecting faults. Crashed and isolated nodes still recover at their scheduled times. */
  public void stopFaults() {
    hasFaults = false;
  }

  ModelNode node(int id) {
    return nodes.get(id - 1);
  }

  /**
   * Restarts a running node. A node that is down is skipped, because its restart is already
   * scheduled.
   */
  void restart(int id) {
    ModelNode node = node(id);
    if (node.isUp()) {
      node.crash();
      node.start();
      if (node == leader()) {
        electRandomLeader();
      }
      node.refreshMetadata();
    }
  }

  /** From now on, replaces a leader that cannot load the state, as the real controller would. */
  void startReplacingUnloadedLeaders() {
    time.repeatWhile(
        500,
        () -> true,
        () -> {
          if (!leader().isLoaded()) {
            nodes.stream().filter(ModelNode::isLoaded).findFirst().ifPresent(it -> elect(it.id));
          }
        });
  }

  private void injectFault() {
    ModelNode node = time.random.nextBoolean() ? leader() : chooseRandomNode(nodes);
    // Keep at least one node healthy, so that a leader can always be elected.
    if (healthyNodes().size() < 2 || !node.isHealthy()) {
      return;
    }
    switch (time.random.nextInt(5)) {
      case 0, 1 -> {
        node.crash();
        scheduleRecovery(node, "crashes", "restarts", node::start);
      }
      case 2 -> {
        node.isolate();
        scheduleRecovery(
            node, "is isolated by a network partition", "is connected again", node::reconnect);
      }
      case 3 -> electRandomLeader();
      default -> {
        trace("the logs are compacted");
        nodes.forEach(it -> it.log.compact());
      }
    }
  }

  /**
   * Records that a node has crashed or is isolated, and schedules its recovery. If the node is the
   * leader, an election is scheduled, too.
   */
  private void scheduleRecovery(
      ModelNode node, String faultDescription, String recoveryDescription, Runnable recovery) {
    trace("node " + node.id + " " + faultDescription);
    if (node == leader()) {
      time.scheduleWithin(50, this::electRandomLeader);
    }
    time.scheduleWithin(
        500,
        () -> {
          trace("node " + node.id + " " + recoveryDescription);
          recovery.run();
          node.refreshMetadata();
        });
  }

  private void electRandomLeader() {
    elect(chooseRandomNode(healthyNodes()).id);
  }

  /** Makes the node the leader. The replicas learn of it after random delays. */
  void elect(int leader) {
    trace("node " + leader + " becomes the leader");
    partition.elect(leader, time.random.nextBoolean());
    nodes.forEach(it -> time.scheduleWithin(it.id == leader ? 5 : 100, it::refreshMetadata));
  }

  ModelNode leader() {
    return nodes.get(partition.state().leader() - 1);
  }

  private List<ModelNode> healthyNodes() {
    return nodes.stream().filter(ModelNode::isHealthy).toList();
  }

  private ModelNode chooseRandomNode(List<ModelNode> candidates) {
    return candidates.get(time.random.nextInt(candidates.size()));
  }

  /** Returns true with the given probability while faults are enabled, and otherwise false. */
  private boolean shouldInjectFault(int percent) {
    return hasFaults && time.random.nextInt(100) < percent;
  }

  /**
   * Delivers a message after a random delay. While faults are enabled, it may be lost or
   * duplicated.
   */
  private void transmit(Runnable message) {
    if (!shouldInjectFault(1)) {
      time.scheduleWithin(shouldInjectFault(5) ? 200 : 3, message);
    }
    if (shouldInjectFault(3)) {
      time.scheduleWithin(300, message);
    }
  }

  private final class SimulatedNetwork implements ModelNode.Network {
    @Override
    public void produce(ProduceRequest request, Consumer<? super Response> onResponse) {
      partition.produce(request, onResponse::accept);
      time.scheduleWithin(shouldInjectFault(10) ? 100 : 5, this::commit);
    }

    /**
     * Commits the pending appends, unless the leader is down or isolated. In that case, the
     * upcoming election decides whether they survive.
     */
    private void commit() {
      if (leader().isHealthy()) {
        partition.commitPendingAppends();
        leader().replicateCommitted();
        nodes.forEach(
            it -> time.scheduleWithin(shouldInjectFault(5) ? 200 : 5, it::replicateCommitted));
      }
    }

    @Override
    public void sendRequest(
        ModelNode sender,
        int receiverId,
        ReplicaRequest<?> request,
        Consumer<Response> onResponse) {
      ModelNode receiver = node(receiverId);
      Runnable arrival =
          () -> {
            if (!sender.isHealthy() || !receiver.isHealthy()) {
              return;
            }
            if (request instanceof ListOffsetsRequest) {
              onResponse.accept(partition.listLatestOffset(receiverId));
            } else if (request instanceof PushHighWatermarkRequest) {
              // The model's followers learn of every commit without a push.
              onResponse.accept(new PushHighWatermarkResponse(ErrorCode.NONE));
            } else {
              receiver.handleRequest(
                  (SessionRequest) request, it -> transmit(() -> onResponse.accept(it)));
            }
          };
      transmit(arrival);
    }
  }

  /** A simulated client, which uses the production {@link SessionCore} for sessions and retries. */
  public final class Client {
    private final SessionCore core;
    private int pendingRequests;
    private boolean isTicking;

    /**
     * Creates a client that has not opened a session yet.
     *
     * @param node the ID of the node that should serve this client's reads, or −1 for no preference
     */
    public Client(int node) {
      core =
          new SessionCore(
              new SessionCore.Setup(
                  topic, node, time.random.nextLong(), SessionRequest.SESSION_TIMEOUT_NANOS),
              new Port());
    }

    /** Returns the number of this client's requests that have not completed. */
    public int pendingRequests() {
      return pendingRequests;
    }

    /**
     * Sends a command or query, and retries it for up to 30 seconds of virtual time.
     *
     * @param onResult receives the reply and its log position, or null and −1 if the request has
     *     failed or timed out
     */
    public void send(
        OperationKind kind, MachineCall call, ObjLongConsumer<@Nullable MachineReply> onResult) {
      pendingRequests++;
      SessionOperation.Callback callback =
          new SessionOperation.Callback() {
            @Override
            public void onReply(ByteBuffer reply, long position) {
              complete(MachineReply.decode(reply), position);
            }

            @Override
            public void onFailure(ErrorCode error, boolean outcomeUnknown, String reason) {
              if (error == ErrorCode.MESSAGE_TOO_LARGE) {
                time.recordFailure("A command is too large: " + reason);
              }
              complete(null, -1);
            }

            private void complete(@Nullable MachineReply reply, long position) {
              time.schedule(
                  0,
                  () -> {
                    pendingRequests--;
                    onResult.accept(reply, position);
                  });
            }
          };
      core.submit(
          new SessionOperation(kind, count -> 0, call.encode(), 0, REQUEST_TIMEOUT_NANOS, callback),
          time.nowNanos());
      flush();
      if (!isTicking) {
        tick();
      }
    }

    /** Sends the queued requests, and schedules another flush if the session has held some back. */
    private void flush() {
      core.flush(time.nowNanos());
      if (core.nextDeadline() != NEVER) {
        time.schedule(
            Math.max(1, core.nextDeadline() - time.nowNanos()), () -> core.flush(time.nowNanos()));
      }
    }

    /** Lets the session handle its timeouts, every 20 ms for as long as requests are pending. */
    private void tick() {
      core.handleTimePassed(time.nowNanos());
      isTicking = pendingRequests > 0;
      if (isTicking) {
        time.schedule(MILLISECONDS.toNanos(20), this::tick);
      }
    }

    private final class Port implements SessionCore.Port {
      @Override
      public void send(int broker, long requestId, SessionRequest request) {
        transmit(
            () ->
                nodes
                    .get(broker - 1)
                    .handleRequest(request, it -> transmit(() -> handleResponse(requestId, it))));
      }

      private void handleResponse(long requestId, Response response) {
        core.handleResponse(requestId, (SessionResponse) response, time.nowNanos());
        flush();
      }

      @Override
      public void requestMetadata() {
        var metadata =
            new SessionCore.MetadataResponse(
                ErrorCode.NONE,
                partition.id.topicId(),
                MAX_BATCH_BYTES,
                List.of(partition.state()));
        transmit(() -> core.handleMetadata(metadata, time.nowNanos()));
      }

      @Override
      public void updateSeenOffset(int index, int partitions, long position) {}
    }
  }
}
