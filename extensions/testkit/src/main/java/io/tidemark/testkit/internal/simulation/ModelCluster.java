package io.tidemark.testkit.internal.simulation;



import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;
import io.tidemark.client.internal.core.session.SessionCore;
import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.PushHighWatermarkRequest;
import io.tidemark.internal.protocol.replica.PushHighWatermarkResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.DeliverMessages;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineReply;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.ObjLongConsumer;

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
  private static final long CALL_NANOS = SECONDS.toNanos(30);
  private static final int MAX_BATCH_BYTES = 1 << 20;

  /**
   * Limits how many message deliveries get a long delay, so that a long chain of messages still
   * completes within the time limit of a run.
   */
  private static final int MAX_SLOW_DELIVERIES = 3;

  final ModelPartition partition;
  private final VirtualTime time;
  private final String topic;

  /** The clusters of all partitions in this simulation, including this one. */
  private final Map<PartitionId, ModelCluster> clusters;

  private final List<ModelNode> nodes = new ArrayList<>();
  private boolean hasFaults;
  private int slowDeliveries;

  /**
   * Starts three nodes for a topic with a single partition, and begins to inject faults.
   *
   * @param logicOfNode returns the handlers for a node ID, starting at 1. It is called again after
   *     each restart, so that a node can change its release
   */
  public ModelCluster(VirtualTime time, IntFunction<MachineLogic<?>> logicOfNode) {
    this(
        ModelPartition.create(new ModelTopics(time), logicOfNode.apply(1).name(), 1).get(0),
        new HashMap<>(),
        logicOfNode);
    startFaults(500);
  }

  ModelCluster(
      ModelPartition partition,
      Map<PartitionId, ModelCluster> clusters,
      IntFunction<MachineLogic<?>> logicOfNode) {
    this.time = partition.topics.time;
    this.topic = partition.topics.image().requireTopic(partition.id.topicId()).name();
    this.partition = partition;
    this.clusters = clusters;
    clusters.put(partition.id, this);
    for (int id : ModelPartition.NODES) {
      nodes.add(new ModelNode(id, partition, new Links(), () -> logicOfNode.apply(id)));
    }
    nodes.forEach(ModelNode::start);
    elect();
  }

  void startFaults(int maxIntervalMs) {
    hasFaults = true;
    time.repeat(maxIntervalMs, () -> hasFaults, this::injectFault);
  }

  /** Adds a line to the trace that a failed test shows. The line names the partition if there are several. */
  private void step(String text) {
    String name = topic.substring(TopicName.MACHINES.length()) + "-" + partition.id.partition();
    time.step(() -> clusters.size() == 1 ? text : name + ": " + text);
  }

  /** Stops injecting faults. Crashed and isolated nodes still recover at their scheduled times. */
  public void heal() {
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
        elect();
      }
      node.learn();
    }
  }

  /** From now on, replaces a leader that cannot load the state, as the real controller would. */
  void followDeclines() {
    time.repeat(
        500,
        () -> true,
        () -> {
          if (!leader().isLoaded()) {
            nodes.stream().filter(ModelNode::isLoaded).findFirst().ifPresent(it -> elect(it.id));
          }
        });
  }

  private void injectFault() {
    ModelNode node = time.random.nextBoolean() ? leader() : anyOf(nodes);
    // Keep at least one node healthy, so that a leader can always be elected.
    if (healthy().size() < 2 || !node.isHealthy()) {
      return;
    }
    switch (time.random.nextInt(5)) {
      case 0, 1 -> {
        node.crash();
        fail(node, "crashes", "restarts", node::start);
      }
      case 2 -> {
        node.isolate();
        fail(
            node,
            "is isolated by a network partition",
            "is connected again",
            node::reconnect);
      }
      case 3 -> elect();
      default -> {
        step("the logs are compacted");
        nodes.forEach(it -> it.log.compact());
      }
    }
  }

  /** Records that a node has crashed or is isolated, and schedules its recovery. If the node is the leader, an election is scheduled, too. */
  private void fail(ModelNode node, String fault, String cure, Runnable end) {
    step("node " + node.id + " " + fault);
    if (node == leader()) {
      time.within(50, this::elect);
    }
    time.within(
        500,
        () -> {
          step("node " + node.id + " " + cure);
          end.run();
          node.learn();
        });
  }

  private void elect() {
    elect(anyOf(healthy()).id);
  }

  /** Makes the node the leader. The replicas, and the leaders of other partitions, learn of it after random delays. */
  void elect(int leader) {
    step("node " + leader + " becomes the leader");
    partition.elect(leader, time.random.nextBoolean());
    nodes.forEach(it -> time.within(it.id == leader ? 5 : 100, it::learn));
    clusters.values().stream()
        .filter(it -> it != this)
        .forEach(it -> time.within(100, it.leader()::learn));
  }

  ModelNode leader() {
    return nodes.get(partition.state().leader() - 1);
  }

  private List<ModelNode> healthy() {
    return nodes.stream().filter(ModelNode::isHealthy).toList();
  }

  private ModelNode anyOf(List<ModelNode> some) {
    return some.get(time.random.nextInt(some.size()));
  }

  /** Returns true with the given probability while faults are enabled, and otherwise false. */
  private boolean happens(int percent) {
    return hasFaults && time.random.nextInt(100) < percent;
  }

  /** Delivers a message after a random delay. While faults are enabled, it may be lost or duplicated. */
  private void transmit(Runnable message) {
    if (!happens(1)) {
      time.within(happens(5) ? 200 : 3, message);
    }
    if (happens(3)) {
      time.within(300, message);
    }
  }

  private final class Links implements ModelNode.Network {
    @Override
    public void produce(ProduceRequest request, Consumer<? super Response> answer) {
      partition.produce(request, answer::accept);
      time.within(happens(10) ? 100 : 5, this::commit);
    }

    /**
     * Commits the pending appends, unless the leader is down or isolated. In that case, the
     * upcoming election decides whether they survive.
     */
    private void commit() {
      if (leader().isHealthy()) {
        partition.commit();
        leader().follow();
        nodes.forEach(it -> time.within(happens(5) ? 200 : 5, it::follow));
      }
    }

    @Override
    public void ask(ModelNode from, int to, ReplicaRequest<?> request, Consumer<Response> answer) {
      ModelCluster targetCluster = requireNonNull(clusters.get(request.partition()), "every partition in the metadata has a cluster");
ModelNode receiver = targetCluster.node(to);
      Runnable arrival =
          () -> {
            if (!from.isHealthy() || !receiver.isHealthy()) {
              return;
            }
            if (request instanceof ListOffsetsRequest) {
              answer.accept(partition.latest(to));
            } else if (request instanceof PushHighWatermarkRequest) {
              // The model's followers learn of every commit without a push.
              answer.accept(new PushHighWatermarkResponse(ErrorCode.NONE));
            } else {
              receiver.asked((SessionRequest) request, it -> transmit(() -> answer.accept(it)));
            }
          };
      if (request instanceof DeliverMessages
          && slowDeliveries < MAX_SLOW_DELIVERIES
          && happens(30)) {
        // Delay this message between state machines, so that timers and other messages can overtake
        // it.
        slowDeliveries++;
        time.within(1_000, arrival);
      } else {
        transmit(arrival);
      }
    }
  }

  /** A simulated client, which uses the production {@link SessionCore} for sessions and retries. */
  public final class Caller {
    private final SessionCore core;
    private int waiting;
    private boolean isTicking;

    /**
     * Creates a client that has not opened a session yet.
     *
     * @param node the ID of the node that should serve this client's reads, or −1 for no preference
     */
    public Caller(int node) {
      core =
          new SessionCore(
              new SessionCore.Setup(
                  topic, node, time.random.nextLong(), SessionRequest.SESSION_TIMEOUT_NANOS),
              new Port());
    }

    /** Returns the number of this client's requests that have not completed. */
    public int waiting() {
      return waiting;
    }

    /**
     * Sends a command or query, and retries it for up to 30 seconds of virtual time.
     *
     * @param result receives the reply and its log position, or null and −1 if the request has
     *     failed or timed out
     */
    public void call(OperationKind kind, MachineCall call, ObjLongConsumer<@Nullable MachineReply> result) {
      waiting++;
      SessionOperation.Callback callback =
          new SessionOperation.Callback() {
            @Override
            public void replied(ByteBuffer reply, long position) {
              end(MachineReply.decode(reply), position);
            }

            @Override
            public void failed(ErrorCode error, boolean outcomeUnknown, String reason) {
              if (error == ErrorCode.MESSAGE_TOO_LARGE) {
                time.fail("A command is too large: " + reason);
              }
              end(null, -1);
            }

            private void end(@Nullable MachineReply reply, long position) {
              time.after(
                  0,
                  () -> {
                    waiting--;
                    result.accept(reply, position);
                  });
            }
          };
      core.submit(
          new SessionOperation(kind, count -> 0, call.encode(), 0, CALL_NANOS, callback),
          time.now());
      flush();
      if (!isTicking) {
        tick();
      }
    }

    /** Sends the queued requests, and schedules another flush if the session has held some back. */
    private void flush() {
      core.flush(time.now());
      if (core.nextDeadline() != NEVER) {
        time.after(Math.max(1, core.nextDeadline() - time.now()), () -> core.flush(time.now()));
      }
    }

    /** Lets the session handle its timeouts, every 20 ms for as long as requests are pending. */
    private void tick() {
      core.timePassed(time.now());
      isTicking = waiting > 0;
      if (isTicking) {
        time.after(MILLISECONDS.toNanos(20), this::tick);
      }
    }

    private final class Port implements SessionCore.Port {
      @Override
      public void send(int broker, long requestId, SessionRequest request) {
        transmit(
            () ->
                nodes
                    .get(broker - 1)
                    .asked(request, it -> transmit(() -> answered(requestId, it))));
      }

      private void answered(long requestId, Response response) {
        core.answered(requestId, (SessionResponse) response, time.now());
        flush();
      }

      @Override
      public void describe() {
        var described =
            new SessionCore.Described(
                ErrorCode.NONE,
                partition.id.topicId(),
                MAX_BATCH_BYTES,
                List.of(partition.state()));
        transmit(() -> core.described(described, time.now()));
      }

      @Override
      public void seen(int index, int partitions, long position) {}
    }
  }
}
