package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.broker.BrokerCore;
import io.tidemark.broker.BrokerEffect;
import io.tidemark.broker.BrokerInput;
import io.tidemark.common.ErrorCode;
import io.tidemark.metadata.BrokerFixtures;
import io.tidemark.metadata.MetadataChange;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerRequest.Heartbeat;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.TopicName;
import io.tidemark.replica.PartitionView;
import io.tidemark.replica.ReplicaInput;
import io.tidemark.replica.ReplicaNotice;
import io.tidemark.replication.CatchUpScheduler;
import io.tidemark.replication.CleanerTurn;
import io.tidemark.replication.RetryPacer;
import io.tidemark.replication.Throttle;
import io.tidemark.replication.TokenBucket;
import io.tidemark.simulation.Scheduler.Kind;
import io.tidemark.standby.StandbySet;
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

/** A process's broker: does what its core wants done, as the actor around it does. */
final class BrokerShell {
  private static final long TICK = 100 * MS;

  private final Node node;
  private final Simulation sim;
  private final BrokerCore core;
  private final Throttle throttle;
  private final RepairShell repairs;
  private final Map<PartitionId, ReplicaShell> replicas = new LinkedHashMap<>();
  private final Map<Long, Consumer<ControllerResponse>> pendingRequests = new HashMap<>();
  private final Set<PartitionId> quarantining = new HashSet<>();

  /** How to send a copy of what was last asked of the controller about a partition. */
  private final Map<PartitionId, Runnable> proposed = new HashMap<>();

  /** Null where nothing needs a lease. */
  private final SessionShell sessions;

  final CoordinatorRuntimeShell coordinators;

  private final Map<PartitionId, StandbyShell> standbys = new LinkedHashMap<>();
  final StandbySet standbySet;
  private int controller = -1;
  private long nextToken;
  private final Deque<Runnable> viewsInFlight = new ArrayDeque<>();
  private long viewDeliveredAt;
  private long lastReceivedAt;
  private long metadataOffset;

  BrokerShell(Node node, boolean clean, List<PartitionId> lost) {
    this.node = node;
    this.sim = node.sim;
    this.standbySet = new StandbySet(node.id);
    standbySet.host(MachineWatch.TOPIC);
    TransferWatch.TOPICS.forEach(standbySet::host);
    standbySet.host(TopicName.JOURNAL);
    this.repairs = new RepairShell(this);
    long bytes = sim.shape.throttleBytes();
    this.throttle =
        new Throttle(
            new TokenBucket(bytes),
            new TokenBucket(bytes),
            new CatchUpScheduler(sim.shape.catchUps()),
            new CatchUpScheduler(sim.shape.catchUps()),
            new CatchUpScheduler(sim.shape.catchUps()),
            new CleanerTurn(sim.compaction.sizes()),
            new TokenBucket(0),
            new RetryPacer());
    this.core =
        sim.rules.broker(
            new BrokerCore.Setup(
                sim.asConfigured(
                    BrokerFixtures.running(
                        node.build,
                        BrokerFixtures.registration(
                            node.id,
                            sim.random.uuid(),
                            node.directory(),
                            null,
                            node.address,
                            0,
                            "rack" + node.id % 2,
                            1 << 20,
                            clean,
                            lost))),
                node.stored(),
                node.quarantined(),
                sim.shape.voters(),
                sim.shape.replication().flushTimeMaxMs(),
                sim.random::uuid));
    this.coordinators = new CoordinatorRuntimeShell(this);
    this.sessions = sim.leases.sessionOf(this);
  }

  void start() {
    node.after(sim.random.below(10 * MS), Kind.TIMER, "broker tick", this::tick);
    if (sessions != null) {
      sessions.start();
    }
  }

  private void tick() {
    repairs.scrub();
    give(new BrokerInput.StandbysLoaded(standbySet.loaded(node.clock())));
    give(node.checkDisk());
    give(new BrokerInput.ClockRead(sim.clocks.ownMs(node)));
    give(new BrokerInput.TimePassed());
    node.after(
        Math.max(TICK, core.nanosToTick(node.clock())), Kind.TIMER, "broker tick", this::tick);
  }

  SessionShell sessions() {
    return sessions;
  }

  Node node() {
    return node;
  }

  BrokerCore core() {
    return core;
  }

  /** Of all replicas of this process. */
  Throttle throttle() {
    return throttle;
  }

  boolean isAlive() {
    return node.broker() == this;
  }

  /**
   * Whether the controller has answered since the faults ended, and nothing is left to ask. Until
   * then a heartbeat that was lost before may still cost this broker its session.
   */
  boolean isInTouch() {
    return core.hasAskedAll() && lastReceivedAt > sim.faults.healedAt();
  }

  /** Null when this broker runs no such replica. */
  ReplicaShell replica(PartitionId partition) {
    return replicas.get(partition);
  }

  Iterable<ReplicaShell> replicas() {
    return replicas.values();
  }

  void imageChanged(MetadataChange change) {
    MetadataImage newer = change.after();
    if (newer.nextOffset() < metadataOffset) {
      throw new Violation(
          "30",
          "the metadata of %s went back from offset %s to %s"
              .formatted(node, metadataOffset, newer.nextOffset()));
    }
    metadataOffset = newer.nextOffset();
    if (sessions != null) {
      sessions.imageChanged(newer);
    }
    give(new BrokerInput.MetadataChanged(change));
    coordinators.imageChanged(sim.rules.coordinated(newer));
    StandbySet.Changes changes = standbySet.imageChanged(newer);
    changes.stopped().forEach(it -> standbys.remove(it).runtime.stop());
    for (PartitionId id : changes.told()) {
      standbys.computeIfAbsent(id, it -> new StandbyShell(this, it)).runtime.imageChanged(newer);
    }
  }

  /** Null when this broker has none for the partition. */
  StandbyShell standby(PartitionId partition) {
    return standbys.get(partition);
  }

  void restartStandbys(String topic) {
    for (PartitionId id : standbySet.image().partitionsOf(topic)) {
      if (standbys.containsKey(id)) {
        standbys.put(id, new StandbyShell(this, id)).runtime.stop();
        standbys.get(id).runtime.imageChanged(standbySet.image());
      }
    }
  }

  void controllerMoved(int leader, boolean reachable) {
    controller = leader;
    give(new BrokerInput.ControllerMoved(leader, reachable));
  }

  /** The process of that incarnation of a broker was seen to end. */
  void peerDied(int id, UUID incarnation) {
    give(new BrokerInput.PeerDied(id, incarnation));
  }

  void leave() {
    give(new BrokerInput.LeaveRequested());
  }

  void damageFound(ReplicaShell replica) {
    give(new ReplicaNotice.DamageFound(replica.partition, "a bit flipped"));
  }

  /** A request of this process or of a client, for the controller. */
  void ask(ControllerRequest request, Consumer<ControllerResponse> requester) {
    long token = nextToken++;
    pendingRequests.put(token, requester);
    give(new BrokerInput.Requested(token, request));
  }

  void give(BrokerInput input) {
    if (isAlive()) {
      core.on(input, node.clock()).forEach(this::perform);
    }
  }

  void give(ReplicaNotice notice) {
    if (isAlive()) {
      core.noticed(notice, node.clock()).forEach(this::perform);
    }
  }

  private void perform(BrokerEffect effect) {
    if (effect instanceof BrokerEffect.AskController ask) {
      toController(
          ask.request(),
          response -> {
            if (sim.clocks.endsWith(response)) {
              return;
            }
            lastReceivedAt = ask.request() instanceof Heartbeat ? sim.now : lastReceivedAt;
            give(new BrokerInput.ControllerAnswered(ask.requestId(), response));
          });
    } else if (effect instanceof BrokerEffect.Answer answer) {
      pendingRequests.remove(answer.token()).accept(answer.response());
    } else if (effect instanceof BrokerEffect.TakeView take) {
      tell(take.view());
    } else if (effect instanceof BrokerEffect.Remove remove) {
      remove(remove.partition());
    } else if (effect instanceof BrokerEffect.EraseLog erase) {
      erase(erase.partition());
    } else if (effect instanceof BrokerEffect.Stop stop) {
      replicas.get(stop.partition()).stop();
    } else if (effect instanceof BrokerEffect.QuarantineLog quarantined) {
      quarantineLog(quarantined.partition());
    } else if (effect instanceof BrokerEffect.DeleteQuarantined delete) {
      node.deleteQuarantined(delete.partition());
      sim.coverage.count("damaged-log-replaced");
    } else if (effect instanceof BrokerEffect.KeepQuarantined keep) {
      node.deleteQuarantined(keep.partition());
    } else if (effect instanceof BrokerEffect.MendLog mend) {
      repairs.mend(mend);
    } else if (effect instanceof BrokerEffect.FetchRange fetch) {
      repairs.fetch(fetch);
    } else if (effect instanceof BrokerEffect.SupplyRange supply) {
      repairs.supply(supply);
    } else if (effect instanceof BrokerEffect.Left) {
      node.after(1, Kind.LOCAL, "the broker has left", () -> sim.faults.left(node));
    } else if (effect instanceof BrokerEffect.Refused it
        && it.error() == ErrorCode.UNSUPPORTED_VERSION) {
      sim.upgrades.end(node, "old-node-refused");
    } else if (effect instanceof BrokerEffect.Report report) {
      if (sim.trace.isLive()) {
        sim.trace.note(report.message());
      }
    } else if (!(effect instanceof BrokerEffect.Refused
        || effect instanceof BrokerEffect.TrimQuarantined)) {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  private void toController(ControllerRequest request, Consumer<ControllerResponse> requester) {
    int to = controller;
    Runnable delivery =
        () -> {
          QuorumShell asked = sim.node(to).quorum();
          if (asked != null) {
            asked.asked(
                request,
                answer ->
                    sim.network.send(
                        to,
                        node.id,
                        answer,
                        () -> {
                          if (isAlive()) {
                            requester.accept((ControllerResponse) answer);
                          }
                        }));
          }
        };
    List<ControllerRequest.AlterPartition> proposals =
        request instanceof ControllerRequest.AlterPartitions batch ? batch.proposals() : List.of();
    if (proposals.stream()
        .anyMatch(it -> sim.faults.partitions().delays(sim.node(to), it, delivery))) {
      return;
    }
    sim.network.send(node.id, to, request, delivery);
    Runnable echo = () -> sim.network.echo(node.id, to, request, delivery);
    proposals.stream()
        .map(it -> proposed.put(it.partition(), echo))
        .filter(Objects::nonNull)
        .distinct()
        .forEach(Runnable::run);
  }

  private void quarantineLog(PartitionId partition) {
    ReplicaShell replica = replicas.get(partition);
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
          give(new BrokerInput.LogQuarantined(partition));
        });
  }

  private void remove(PartitionId partition) {
    ReplicaShell replica = replicas.get(partition);
    if (replica != null) {
      replica.give(new ReplicaInput.Removed());
      replica.stop();
    }
    node.after(
        sim.random.below(3 * MS),
        Kind.LOCAL,
        "removed",
        () -> give(new ReplicaNotice.ReplicaRemoved(partition)));
  }

  private void erase(PartitionId partition) {
    replicas.remove(partition);
    node.erase(partition);
    sim.coverage.count("replica-removed");
    give(new BrokerInput.ReplicaErased(partition));
  }

  private void tell(PartitionView view) {
    PartitionId partition = view.partition();
    ReplicaShell recipient = running(partition);
    // In order, as one actor's messages to another are, even when a pause ends early.
    viewsInFlight.add(
        () -> {
          if (!recipient.isStopped()) {
            recipient.give(new ReplicaInput.ViewChanged(view));
            give(new ReplicaNotice.ViewTaken(partition, view));
          }
        });
    viewDeliveredAt = Math.max(viewDeliveredAt, sim.now + sim.random.below(3 * MS));
    node.after(
        viewDeliveredAt - sim.now, Kind.LOCAL, view.state(), () -> viewsInFlight.remove().run());
  }

  /** One whose log failed finds out what the disk really holds. */
  private ReplicaShell running(PartitionId partition) {
    ReplicaShell replica = replicas.get(partition);
    if (replica != null && !replica.isStopped()) {
      return replica;
    }
    if (replica != null) {
      node.recover(replica.log);
      sim.coverage.count("replica-restarted");
    }
    ReplicaShell started = new ReplicaShell(this, partition);
    replicas.put(partition, started);
    started.start();
    return started;
  }
}
