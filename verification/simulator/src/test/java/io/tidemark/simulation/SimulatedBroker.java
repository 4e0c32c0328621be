package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.METADATA_NEVER_GOES_BACK;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.BrokerCore;
import io.tidemark.internal.broker.BrokerEffect;
import io.tidemark.internal.broker.BrokerInput;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TwoFeatureLevels;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaNotice;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.replication.throttle.CatchUpScheduler;
import io.tidemark.internal.replication.throttle.CompactionPermit;
import io.tidemark.internal.replication.throttle.FetchRetryPacer;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.replication.throttle.TokenBucket;
import io.tidemark.internal.standby.StandbySet;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/**
 * Runs the real {@link BrokerCore} on a simulated node, in place of the broker's actor. It passes
 * metadata changes and timer ticks to the core and executes the resulting effects, such as sending
 * a heartbeat or starting a {@link SimulatedReplica}. An instance lasts for one process: a restart
 * creates a new one, whereas the disk survives in {@link SimulatedNode}.
 */
public final class SimulatedBroker {
  private static final long TICK = 100 * MS;

  private final SimulatedNode node;
  private final Simulation sim;
  private final BrokerCore core;
  private final ReplicationThrottle throttle;
  private final SimulatedLogRepair repairs;
  private final SimulatedPeerContacts peerContacts;
  private final Map<PartitionId, SimulatedReplica> replicas = new LinkedHashMap<>();
  private final Map<Long, ObjLongConsumer<ControllerResponse>> pendingRequests = new HashMap<>();
  private final Set<PartitionId> quarantining = new HashSet<>();

  /** For each partition, an action that sends a delayed duplicate of its last ISR proposal. */
  private final Map<PartitionId, Runnable> proposed = new HashMap<>();

  /** The holder of this node's lease for running entities, or null in a run without leases. */
  private final SimulatedLeaseHolder leaseHolder;

  public final SimulatedCoordinatorRuntime coordinators;

  private final Map<PartitionId, SimulatedStandby> standbys = new LinkedHashMap<>();
  final StandbySet standbySet;
  private int controller = -1;
  private long nextToken;
  private final Deque<Runnable> viewsInFlight = new ArrayDeque<>();
  private long viewDeliveredAt;
  private long lastReceivedAt;
  private long metadataOffset;

  SimulatedBroker(SimulatedNode node, boolean wasCleanShutdown, List<PartitionId> lost) {
    this.node = node;
    this.sim = node.sim;
    this.repairs = new SimulatedLogRepair(this);
    this.peerContacts = new SimulatedPeerContacts(this);
    long bytes = sim.topology.throttleBytes();
    this.throttle =
        new ReplicationThrottle(
            new TokenBucket(bytes),
            new TokenBucket(bytes),
            new CatchUpScheduler(sim.topology.catchUps()),
            new CatchUpScheduler(sim.topology.catchUps()),
            new CatchUpScheduler(sim.topology.catchUps()),
            new CatchUpScheduler(sim.topology.catchUps()),
            new CompactionPermit(sim.compaction.drawCompactorSizes()),
            new TokenBucket(0),
            new FetchRetryPacer());
    this.core =
        new BrokerCore(
            new BrokerCore.Setup(
                sim.asConfigured(
                    BrokerFixtures.withBuild(
                        node.build,
                        BrokerFixtures.registration(
                            node.id,
                            sim.random.uuid(),
                            node.directory(),
                            /* clusterId= */ null,
                            node.address,
                            /* livenessPort= */ 0,
                            node.rack,
                            /* maxMessageBytes= */ 1 << 20,
                            wasCleanShutdown,
                            lost))),
                node.storedPartitions(),
                node.quarantined(),
                sim.topology.voters(),
                sim.topology.replication().flushTimeMaxMs(),
                sim.random::uuid),
            TwoFeatureLevels.TABLE);
    this.standbySet = new StandbySet(node.id, core.incarnation());
    standbySet.hostTopic(MachineChecker.TOPIC);
    standbySet.hostTopic(AccountChecker.TOPIC);
    standbySet.hostTopic(TopicName.JOURNAL);
    this.coordinators = new SimulatedCoordinatorRuntime(this);
    this.leaseHolder = sim.leases.newLeaseHolder(this);
  }

  void start() {
    node.after(sim.random.below(10 * MS), Kind.TIMER, "broker tick", this::tick);
    if (leaseHolder != null) {
      leaseHolder.start();
    }
  }

  private void tick() {
    repairs.scrub();
    peerContacts.probe();
    handle(new BrokerInput.StandbysLoaded(standbySet.loadedPartitions(node.clock())));
    handle(node.checkDisk());
    handle(new BrokerInput.ClockRead(sim.clocks.localTimeMs(node)));
    handle(new BrokerInput.TimePassed());
    node.after(
        Math.max(TICK, core.nanosUntilNextTick(node.clock())),
        Kind.TIMER,
        "broker tick",
        this::tick);
  }

  SimulatedLeaseHolder leaseHolder() {
    return leaseHolder;
  }

  public SimulatedNode node() {
    return node;
  }

  BrokerCore core() {
    return core;
  }

  /** Returns the throttle that all replicas of this process share. */
  ReplicationThrottle throttle() {
    return throttle;
  }

  boolean isAlive() {
    return node.broker() == this;
  }

  /**
   * Returns whether the controller has responded to a heartbeat since the faults ended, and the
   * broker has nothing left to request. Until then, an earlier lost heartbeat may still cost the
   * broker its session.
   */
  boolean isInTouch() {
    return core.isForwarderIdle() && lastReceivedAt > sim.faults.healedAt();
  }

  /** Returns this broker's replica of the partition, or null if it has none. */
  public SimulatedReplica replica(PartitionId partition) {
    return replicas.get(partition);
  }

  Iterable<SimulatedReplica> replicas() {
    return replicas.values();
  }

  void imageChanged(MetadataChange change) {
    MetadataImage newer = change.after();
    if (newer.nextOffset() < metadataOffset) {
      throw new InvariantViolation(
          METADATA_NEVER_GOES_BACK,
          "the metadata of %s went back from offset %s to %s"
              .formatted(node, metadataOffset, newer.nextOffset()));
    }
    metadataOffset = newer.nextOffset();
    peerContacts.imageChanged(newer);
    if (leaseHolder != null) {
      leaseHolder.imageChanged(newer);
    }
    handle(new BrokerInput.MetadataChanged(change));
    coordinators.imageChanged(newer);
    StandbySet.Changes changes = standbySet.handleMetadataChange(newer);
    changes.toStop().forEach(it -> standbys.remove(it).runtime.stop());
    for (PartitionId id : changes.toUpdate()) {
      standbys
          .computeIfAbsent(id, it -> new SimulatedStandby(this, it))
          .runtime
          .imageChanged(newer);
    }
  }

  /** Returns this broker's standby for the partition, or null if it has none. */
  public SimulatedStandby standby(PartitionId partition) {
    return standbys.get(partition);
  }

  void restartStandbys(String topic) {
    for (PartitionId id : standbySet.image().partitionsOf(topic)) {
      if (standbys.containsKey(id)) {
        standbys.put(id, new SimulatedStandby(this, id)).runtime.stop();
        standbys.get(id).runtime.imageChanged(standbySet.image());
      }
    }
  }

  void controllerMoved(int leader, boolean reachable) {
    controller = leader;
    handle(new BrokerInput.ControllerMoved(leader, reachable));
  }

  /** Tells the core that this incarnation of another broker has exited. */
  void peerDied(int id, UUID incarnation) {
    handle(new BrokerInput.PeerDied(id, incarnation));
  }

  public void leave() {
    standbys.values().forEach(SimulatedStandby::prepareStop);
    handle(new BrokerInput.ShutdownRequested());
  }

  void damageFound(SimulatedReplica replica) {
    handle(new ReplicaNotice.DamageFound(replica.partition, "a bit flipped"));
  }

  /**
   * Passes a request of this process or of a client to the core, which forwards it to the
   * controller.
   */
  void forwardToController(ControllerRequest request, Consumer<ControllerResponse> requester) {
    forwardWithOffset(request, (response, offset) -> requester.accept(response));
  }

  /** Forwards a request, and passes on the response together with its metadata offset. */
  void forwardWithOffset(ControllerRequest request, ObjLongConsumer<ControllerResponse> requester) {
    long token = nextToken++;
    pendingRequests.put(token, requester);
    handle(new BrokerInput.ForwardRequested(token, request));
  }

  void handle(BrokerInput input) {
    if (isAlive()) {
      core.on(input, node.clock()).forEach(this::execute);
    }
  }

  void handle(ReplicaNotice notice) {
    if (isAlive()) {
      core.handleReplicaNotice(notice, node.clock()).forEach(this::execute);
    }
  }

  private void execute(BrokerEffect effect) {
    if (effect instanceof BrokerEffect.SendToController send) {
      sendToController(
          send.request(),
          (response, offset) -> {
            if (sim.clocks.endFaultIfUndetectable(response)) {
              return;
            }
            lastReceivedAt = send.request() instanceof Heartbeat ? sim.now : lastReceivedAt;
            handle(new BrokerInput.ControllerResponded(send.requestId(), response, offset));
          });
    } else if (effect instanceof BrokerEffect.Respond respond) {
      pendingRequests.remove(respond.token()).accept(respond.response(), respond.metadataOffset());
    } else if (effect instanceof BrokerEffect.ApplyView update) {
      deliverView(update.view());
    } else if (effect instanceof BrokerEffect.RemoveReplica remove) {
      remove(remove.partition());
    } else if (effect instanceof BrokerEffect.EraseLog erase) {
      erase(erase.partition());
    } else if (effect instanceof BrokerEffect.StopReplica stop) {
      replicas.get(stop.partition()).stop();
    } else if (effect instanceof BrokerEffect.QuarantineLog quarantined) {
      quarantineLog(quarantined.partition());
    } else if (effect instanceof BrokerEffect.DeleteQuarantined delete) {
      node.deleteQuarantined(delete.partition());
      sim.coverage.count("damaged-log-replaced");
    } else if (effect instanceof BrokerEffect.KeepQuarantined keep) {
      node.deleteQuarantined(keep.partition());
    } else if (effect instanceof BrokerEffect.RepairLog repair) {
      repairs.scheduleStep(repair);
    } else if (effect instanceof BrokerEffect.FetchRange fetch) {
      repairs.fetch(fetch);
    } else if (effect instanceof BrokerEffect.SupplyRange supply) {
      repairs.supply(supply);
    } else if (effect instanceof BrokerEffect.ShutdownCompleted) {
      node.after(1, Kind.LOCAL, "the broker has left", () -> sim.faults.stopAndRestartLater(node));
    } else if (effect instanceof BrokerEffect.RegistrationRejected it
        && it.error() == ErrorCode.UNSUPPORTED_VERSION) {
      sim.upgrades.upgradeIncompatibleNode(node, "old-node-refused");
    } else if (effect instanceof BrokerEffect.Report report) {
      if (sim.trace.isLive()) {
        sim.trace.note(report.message());
      }
    } else if (!(effect instanceof BrokerEffect.RegistrationRejected
        || effect instanceof BrokerEffect.TrimQuarantined)) {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  private void sendToController(
      ControllerRequest request, ObjLongConsumer<ControllerResponse> requester) {
    int to = controller;
    Runnable delivery =
        () -> {
          SimulatedQuorumMember member = sim.node(to).quorum();
          if (member != null) {
            member.handleRequest(
                request,
                response -> {
                  long offset = member.replica.committedOffset();
                  sim.network.send(
                      to,
                      node.id,
                      response,
                      () -> {
                        if (isAlive()) {
                          requester.accept((ControllerResponse) response, offset);
                        }
                      });
                });
          }
        };
    List<ControllerRequest.AlterPartition> proposals =
        request instanceof ControllerRequest.AlterPartitions batch ? batch.proposals() : List.of();
    PartitionFaults faults = sim.faults.partitions();
    for (ControllerRequest.AlterPartition proposal : proposals) {
      if (faults.maybeDeposeProposer(sim.node(to), proposal, delivery)
          || faults.maybeDelayProposal(sim.node(to), proposal, delivery)) {
        return;
      }
    }
    sim.network.send(node.id, to, request, delivery);
    Runnable echo = () -> sim.network.maybeSendLateDuplicate(node.id, to, request, delivery);
    proposals.stream()
        .map(it -> proposed.put(it.partition(), echo))
        .filter(Objects::nonNull)
        .distinct()
        .forEach(Runnable::run);
  }

  private void quarantineLog(PartitionId partition) {
    SimulatedReplica replica = replicas.get(partition);
    if (replica != null && !replica.isStopped()) {
      replica.stop();
      return;
    }
    if (!quarantining.add(partition)) {
      return;
    }
    node.after(
        sim.random.below(3 * MS),
        Kind.DISK,
        "a damaged log is quarantined",
        () -> {
          quarantining.remove(partition);
          node.quarantineLog(partition);
          handle(new BrokerInput.LogQuarantined(partition));
        });
  }

  private void remove(PartitionId partition) {
    SimulatedReplica replica = replicas.get(partition);
    if (replica != null) {
      replica.handle(new ReplicaInput.Removed());
      replica.stop();
    }
    node.after(
        sim.random.below(3 * MS),
        Kind.LOCAL,
        "removed",
        () -> handle(new ReplicaNotice.ReplicaRemoved(partition, /* wasAheadOfLeader= */ false)));
  }

  private void erase(PartitionId partition) {
    replicas.remove(partition);
    node.erase(partition);
    sim.coverage.count("replica-removed");
    handle(new BrokerInput.ReplicaErased(partition));
  }

  private void deliverView(PartitionView view) {
    PartitionId partition = view.partition();
    SimulatedReplica recipient = ensureRunning(partition);
    // In order, as one actor's messages to another are, even when a pause ends early.
    viewsInFlight.add(
        () -> {
          if (!recipient.isStopped()) {
            recipient.handle(new ReplicaInput.ViewChanged(view));
            handle(new ReplicaNotice.ViewReceived(partition, view));
          }
        });
    viewDeliveredAt = Math.max(viewDeliveredAt, sim.now + sim.random.below(3 * MS));
    node.after(
        viewDeliveredAt - sim.now, Kind.LOCAL, view.state(), () -> viewsInFlight.remove().run());
  }

  /**
   * Returns the partition's replica, and starts it if necessary. A failed log is first recovered
   * from the disk.
   */
  private SimulatedReplica ensureRunning(PartitionId partition) {
    SimulatedReplica replica = replicas.get(partition);
    if (replica != null && !replica.isStopped()) {
      return replica;
    }
    if (replica != null) {
      node.recover(replica.log);
      sim.coverage.count("replica-restarted");
    }
    SimulatedReplica started = new SimulatedReplica(this, partition);
    replicas.put(partition, started);
    started.start();
    return started;
  }
}
