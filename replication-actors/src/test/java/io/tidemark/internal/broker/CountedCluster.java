package io.tidemark.internal.broker;

import io.tidemark.internal.controller.ControllerCore;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MatchingPartitions;
import io.tidemark.internal.metadata.MetadataBatchCodec;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.PendingRequests;
import io.tidemark.internal.partition.ReplicaCore;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaNotice;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The cores of a controller, three brokers and their replicas, with counters. Unlike the simulator
 * it checks no invariants, so it can run 10,000 partitions.
 *
 * <p>The nodes are slow: each has one processor for its replicas and one disk, with a queue in
 * front of each. So delays can feed themselves, as on a real node.
 */
final class CountedCluster {
  static final long SECOND = 1_000_000_000;
  private static final long STEP_NANOS = 200_000;
  private static final long DISK_NANOS = 2_000_000;
  private static final long NETWORK_NANOS = 500_000;
  private static final int TOPIC_SIZE = 100;

  private record Event(long at, long number, Runnable action) {}

  /** Requests between nodes, without heartbeats. */
  long messages;

  long controllerRequests;

  /** Inputs of all replicas' cores. */
  long steps;

  MetadataImage image = MetadataImage.EMPTY;

  private final Queue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::number));
  private final ControllerCore controller = new ControllerCore(ControllerSettings.DEFAULT);
  private final PendingRequests pendingRequests = new PendingRequests();
  private final MatchingPartitions outOfSync = new MatchingPartitions(it -> it.isr().size() < 3);
  private final MatchingPartitions ledByOthers =
      new MatchingPartitions(it -> it.leader() != it.replicas().get(0));
  private final Map<Integer, Node> nodes = new HashMap<>();
  private long now;
  private long numbers;

  /** Returns when all replicas are idle. */
  CountedCluster(int partitions) {
    control(new ControllerInput.Activated(1, image, 0, /* wallClockMs= */ 0));
    tickController();
    List.of(1, 2, 3).forEach(id -> nodes.put(id, new Node(id, new HashMap<>())));
    advanceNanos(SECOND);
    for (int topic = 0; topic < partitions / TOPIC_SIZE; topic++) {
      sendToController(
          new ControllerRequest.CreateTopic(uuid(), "t" + topic, TOPIC_SIZE, 3, Map.of()),
          it -> {});
    }
    settle();
  }

  private UUID uuid() {
    return new UUID(++numbers, numbers * 31);
  }

  void kill(int id) {
    Node dead = nodes.get(id);
    dead.up = false;
    sendToController(new ControllerRequest.BrokerDied(id, dead.core.incarnation()), respond -> {});
  }

  /** Returns when the node is in sync, and leads its share again. */
  void restart(int id) {
    nodes.put(id, new Node(id, nodes.get(id).logs));
    runUntil(() -> outOfSync.all().isEmpty() && ledByOthers.all().isEmpty());
  }

  /** Takes a follower out of the ISR. Its leader then adds it again. */
  void shrinkIsr(PartitionId partition) {
    PartitionState state = image.partition(partition);
    long epoch = image.brokers().get(state.leader()).epoch();
    var alone = List.of(new ControllerRequest.IsrMember(state.leader(), epoch));
    sendToController(
        new ControllerRequest.AlterPartition(
            partition,
            state.leader(),
            epoch,
            state.leaderEpoch(),
            state.partitionEpoch(),
            alone,
            /* recovering= */ false),
        respond -> {});
    runUntil(() -> !outOfSync.all().isEmpty());
    runUntil(() -> outOfSync.all().isEmpty());
  }

  /** Runs until no replica has had an input for longer than any pause. */
  void settle() {
    long deadline = now + 600 * SECOND;
    for (long before = -1; before != steps; advanceNanos(15 * SECOND)) {
      before = steps;
      if (now > deadline) {
        throw new AssertionError("the replicas never come to rest");
      }
    }
  }

  void advanceNanos(long nanos) {
    long until = now + nanos;
    runUntil(() -> now >= until);
  }

  private void runUntil(BooleanSupplier done) {
    long deadline = now + 600 * SECOND;
    while (!done.getAsBoolean()) {
      Event next = events.remove();
      now = next.at();
      next.action().run();
      if (now > deadline) {
        throw new AssertionError("not done after ten minutes");
      }
    }
  }

  private void at(long time, Runnable action) {
    events.add(new Event(Math.max(now, time), ++numbers, action));
  }

  private void tickController() {
    control(new ControllerInput.Tick());
    at(now + BrokerCore.TICK_NANOS, this::tickController);
  }

  private void sendToController(ControllerRequest request, Consumer<ControllerResponse> respond) {
    if (!(request instanceof ControllerRequest.Heartbeat)) {
      messages++;
      controllerRequests++;
    }
    at(
        now + NETWORK_NANOS,
        () ->
            control(
                new ControllerInput.RequestReceived(pendingRequests.register(respond), request)));
  }

  private void control(ControllerInput input) {
    for (ControllerEffect effect : controller.on(input, now)) {
      if (effect instanceof ControllerEffect.Append append) {
        at(now + 10 * DISK_NANOS, () -> commit(append.records()));
      } else if (effect instanceof ControllerEffect.Reply reply) {
        at(now + NETWORK_NANOS, () -> pendingRequests.respond(reply.token(), reply.response()));
      }
    }
  }

  private void commit(List<MetadataRecord> records) {
    // The base offset is the batch's first field, and outside of its checksum.
    ByteBuffer batch = MetadataBatchCodec.encodeBatch(records, 0).putLong(0, image.nextOffset());
    MetadataChange change = MetadataBatchCodec.applyBatches(image, batch, Long.MAX_VALUE);
    image = change.after();
    outOfSync.update(change);
    ledByOthers.update(change);
    nodes.values().forEach(node -> node.handle(new BrokerInput.MetadataChanged(change)));
    control(new ControllerInput.Committed(image.nextOffset()));
  }

  private final class Node {
    private final int id;
    private final Map<PartitionId, LogState> logs;
    private final BrokerCore core;
    private final ReplicationThrottle throttle = ReplicationThrottle.create(0, 1);
    private final PendingRequests leaders = new PendingRequests();
    private final Map<PartitionId, Replica> replicas = new HashMap<>();
    private boolean up = true;
    private long processorFreeAt;
    private long diskFreeAt;

    Node(int id, Map<PartitionId, LogState> logs) {
      this.id = id;
      this.logs = logs;
      var registration = BrokerFixtures.registration(id, uuid(), new UUID(id, id), "host:" + id);
      this.core =
          new BrokerCore(
              new BrokerCore.Setup(
                  registration, logs.keySet(), List.of(), 3, 5_000, CountedCluster.this::uuid));
      handle(new BrokerInput.MetadataChanged(MetadataChange.fromEmpty(image)));
      handle(new BrokerInput.ControllerMoved(1, true));
      IntStream.rangeClosed(1, 3).forEach(it -> handle(new BrokerInput.PeerReached("host:" + it)));
      tick();
    }

    private void tick() {
      if (up) {
        handle(new BrokerInput.ClockRead(now / 1_000_000));
        handle(new BrokerInput.TimePassed());
        at(now + BrokerCore.TICK_NANOS, this::tick);
      }
    }

    void handle(BrokerInput input) {
      execute(up ? core.on(input, now) : List.of());
    }

    void handle(ReplicaNotice notice) {
      execute(up ? core.handleReplicaNotice(notice, now) : List.of());
    }

    private void execute(List<BrokerEffect> effects) {
      for (BrokerEffect effect : effects) {
        if (effect instanceof BrokerEffect.SendToController send) {
          sendToController(
              send.request(),
              it -> handle(new BrokerInput.ControllerResponded(send.requestId(), it)));
        } else if (effect instanceof BrokerEffect.Respond respond) {
          leaders.respond(respond.token(), respond.response());
        } else if (effect instanceof BrokerEffect.ApplyView update) {
          work(() -> applyView(update.view()));
        }
      }
    }

    private void applyView(PartitionView view) {
      Replica replica = replicas.computeIfAbsent(view.partition(), it -> new Replica(this, it));
      replica.step(new ReplicaInput.ViewChanged(view));
      handle(new ReplicaNotice.ViewReceived(view.partition(), view));
    }

    void handleRequest(ReplicaRequest<?> request, Consumer<ReplicaResponse> respond) {
      Replica replica = replicas.get(request.partition());
      if (replica == null) {
        respond.accept(ReplicaCore.rejectionWithoutReplica(request));
      } else {
        replica.step(
            new ReplicaInput.RequestReceived(
                replica.pendingRequests.register(respond),
                request,
                /* internal= */ false,
                /* wallClockMs= */ 0));
      }
    }

    void work(Runnable step) {
      processorFreeAt = Math.max(now, processorFreeAt) + STEP_NANOS;
      at(
          processorFreeAt,
          () -> {
            if (up) {
              step.run();
            }
          });
    }

    void useDisk(Runnable then) {
      diskFreeAt = Math.max(now, diskFreeAt) + DISK_NANOS;
      at(diskFreeAt, () -> work(then));
    }
  }

  private final class Replica {
    private final Node node;
    private final PartitionId partition;
    private final ReplicaCore core;
    private final PendingRequests pendingRequests = new PendingRequests();
    private long timerAt = Long.MAX_VALUE;

    Replica(Node node, PartitionId partition) {
      this.node = node;
      this.partition = partition;
      var resources =
          new ReplicaCore.NodeResources(
              node.throttle,
              /* compactionWakeUp= */ () -> {},
              () -> ReplicaInput.DiskSpace.UNLIMITED,
              /* uploadsFactory= */ null);
      this.core = new ReplicaCore(node.id, partition, ReplicaSettings.DEFAULT, resources);
      LogState log = node.logs.computeIfAbsent(partition, it -> LogState.EMPTY);
      node.useDisk(
          () -> {
            node.handle(new ReplicaNotice.ReplicaRecovered(partition));
            step(new ReplicaInput.LogRecovered(log));
          });
    }

    void step(ReplicaInput input) {
      steps++;
      core.on(input, now).forEach(this::execute);
      long deadline = core.nextDeadline(now);
      if (deadline < timerAt) {
        timerAt = deadline;
        at(deadline, () -> fire(deadline));
      }
    }

    private void fire(long deadline) {
      if (timerAt == deadline) {
        timerAt = Long.MAX_VALUE;
        node.work(() -> step(new ReplicaInput.TimePassed()));
      }
    }

    private void execute(ReplicaEffect effect) {
      if (effect instanceof ReplicaEffect.Persist persist) {
        node.useDisk(
            () ->
                step(
                    new ReplicaInput.LogPersisted(
                        node.logs.compute(partition, (it, log) -> log.apply(persist.event())))));
      } else if (effect instanceof ReplicaEffect.Send send) {
        messages++;
        Node peer = nodes.get(send.to());
        peer.work(
            () ->
                peer.handleRequest(
                    send.request(),
                    it ->
                        node.work(
                            () -> step(new ReplicaInput.ResponseReceived(send.requestId(), it)))));
      } else if (effect instanceof ReplicaEffect.Respond respond) {
        pendingRequests.respond(respond.token(), respond.response());
      } else if (effect instanceof ReplicaEffect.ProposeIsr propose) {
        long token =
            node.leaders.<ControllerResponse>register(
                it -> node.work(() -> handleIsrResponse(propose.requestId(), it)));
        node.handle(new BrokerInput.ForwardRequested(token, propose.request()));
      }
    }

    private void handleIsrResponse(long requestId, ControllerResponse response) {
      step(ReplicaInput.IsrResponseReceived.of(requestId, response));
    }
  }
}
