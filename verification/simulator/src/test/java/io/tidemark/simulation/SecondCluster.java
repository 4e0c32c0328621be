package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTERS_ARE_ISOLATED;
import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTER_RECOVERS;

import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.catalog.FencingTokenFolder;
import io.tidemark.internal.invariant.InvariantError;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.metadata.StoreOwnership;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler;
import io.tidemark.simulation.plan.SimulationProfile;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Starts a second cluster on a simulation's network and object store, to check that it cannot harm
 * the first. This happens in practice when addresses are reused, or when production disks are
 * cloned for a test.
 *
 * <p>The second cluster is either unrelated (a "stranger") or a clone (a "copy"), which is made by
 * replaying the same seed up to the current step. In both cases, its metadata still names the first
 * cluster's addresses, so it sends messages there. The first cluster must keep all its invariants,
 * and a clone must not change its backups.
 */
public final class SecondCluster {
  public static final List<String> COVERAGE =
      List.of(
          "second-stranger",
          "second-recovered-stranger",
          "second-copy",
          "copy-fenced",
          "second-recovered-copy",
          "message-between-clusters",
          "address-reused");

  private static final int MAX_STEPS = 6_000;

  private final Simulation sim;
  private final Simulation.Setup setup;
  private final SeededRandom random;
  private long startStep;

  /** The simulation of the other cluster, or null until the second cluster has started. */
  private Simulation other;

  /** How many more steps the second cluster runs. Only the first cluster's instance counts them. */
  private int stepsLeft;

  private boolean isSecond;

  /** Whether this cluster is a clone that uses its original's folder in the object store. */
  boolean sharesFolder;

  /** The name of an object that this clone has changed in its original's folder, or null. */
  private String changedObject;

  private StoreOwnership.FencingToken fencingToken;
  private long tokenReadAt;

  SecondCluster(Simulation sim, Simulation.Setup setup, boolean isWanted) {
    this.sim = sim;
    this.setup = setup;
    this.random = new SeededRandom(SeededRandom.mix(setup.seed() + 2));
    this.startStep =
        isWanted ? sim.mix.steps() / 4 + random.below(sim.mix.steps() / 2) : Long.MAX_VALUE;
  }

  /**
   * Starts the second cluster at its planned step, but not before the first knows all its voters'
   * addresses.
   */
  void startIfDue() {
    if (sim.trace.steps() < startStep
        || !sim.nodes().stream()
            .allMatch(
                it ->
                    !it.hasJoined && it.id > sim.topology.voters()
                        || it.isDead
                        || it.cluster != null)) {
      return;
    }
    startStep = Long.MAX_VALUE;
    boolean isCopy = random.happens(0.65);
    Simulation second = isCopy ? copy() : stranger();

    // A stranger keeps one address, and answers there while the first cluster's node is down.
    int stays = isCopy ? 0 : 1 + random.below(3);
    for (SimulatedNode node : second.nodes()) {
      node.crash();
      node.address = node.id == stays ? node.address : node.address.replace("host", "twin");
      second.faults.restartAfter(node, random.below(300 * MS));
    }
    second.voterAddresses =
        second.nodes().stream().limit(second.topology.voters()).map(it -> it.address).toList();
    SimulatedNode chosen = second.node(1 + random.below(3));
    boolean isRecovered =
        random.happens(0.5) && second.faults.operations.performForcedRecovery(chosen, random);
    if (isRecovered) {
      second.workloads.forEach(workload -> workload.recordsMayBeLost(topic -> true));
    }
    if (isCopy && random.happens(0.3)) {
      // Only some disks were copied. A drill on one of them even keeps the original's settings.
      second.nodes().forEach(it -> it.isDead |= isRecovered != (it == chosen));
      second.voterAddresses = isRecovered ? sim.voterAddresses : second.voterAddresses;
    }
    if (stays > 0) {
      sim.faults.crash(sim.node(stays), /* losesPower= */ false, random);
      sim.faults.restartAfter(sim.node(stays), random.below(1_500 * MS));
    }
    // Without a fencing token, the folder has no owner yet, and either cluster may take it.
    fencingToken = latestFencingToken();
    second.second.sharesFolder = isCopy && fencingToken != null;
    tokenReadAt = sim.now;
    if (!isCopy) {
      MemoryStore own = second.archive.store;
      own.list("", "", Integer.MAX_VALUE)
          .forEach(it -> sim.archive.store.put(it, List.of(ByteBuffer.wrap(own.bytesOf(it)))));
    }
    if (!isCopy || second.second.sharesFolder) {
      second.archive.store = sim.archive.store;
    }
    second.second.other = sim;
    second.second.isSecond = true;
    other = second;
    stepsLeft = MAX_STEPS;
    String kind = "second-" + (isRecovered ? "recovered-" : "") + (isCopy ? "copy" : "stranger");
    sim.coverage.count(kind);
    sim.trace.note(kind + " starts");
    deleteRecords(second);
  }

  private Simulation copy() {
    Simulation copy = begin(setup.seed(), setup.profile(), 0);
    while (copy.trace.steps() < sim.trace.steps()) {
      copy.faults.scheduleDueFaults(copy.trace.steps());
      copy.step();
    }
    if (copy.trace.hash() != sim.trace.hash()) {
      throw new IllegalStateException("the replay of this seed differs from its first run");
    }
    return copy;
  }

  private Simulation stranger() {
    Simulation stranger =
        begin(random.next(), SimulationProfile.SECOND_CLUSTER, Math.max(0, sim.now - 1_000 * MS));
    if (stranger.topology.quorum().fetchMaxBytes() == 1) {
      // Its network never heals, so each snapshot could be replaced before a node has fetched it.
      return stranger();
    }
    stranger.await(
        CLUSTER_RECOVERS,
        () ->
            stranger.nodes().stream().allMatch(it -> it.cluster != null) && stranger.now >= sim.now
                ? null
                : "the stranger does not form");
    return stranger;
  }

  private Simulation begin(long seed, SimulationProfile profile, long at) {
    var second =
        new Simulation(
            new Simulation.Setup(seed, profile, setup.faults(), null), new CoverageCounters());
    second.now = at;
    second.begin();
    return second;
  }

  /** Keeps deleting records in the second cluster, as someone experimenting with a clone might. */
  private static void deleteRecords(Simulation second) {
    MetadataImage image = second.invariants.image();
    image
        .partitionsOf(ClusterTopology.PLAIN_TOPIC_PREFIX + 0)
        .forEach(second.clients::deleteRecords);
    second.clients.after(300 * MS, "a tester deletes records", () -> deleteRecords(second));
  }

  private StoreOwnership.FencingToken latestFencingToken() {
    return new FencingTokenFolder(sim.archive.store, sim.invariants.image().clusterId())
        .list()
        .highestToken();
  }

  /**
   * Notes that this cluster writes or deletes an object. A clone may only announce itself or claim
   * the folder.
   */
  void recordObjectChange(String name) {
    if (sharesFolder && name.contains("/writer/rival-")) {
      other.coverage.count("copy-fenced");
    } else if (sharesFolder && !name.endsWith("/writer/claim")) {
      changedObject = name;
    }
  }

  /**
   * Checks that the clone has changed no backup. Stops the clone if the original no longer renews
   * its fencing token, because the clone could then rightly take over the folder.
   */
  private void watchFolder() {
    if (other.second.changedObject != null) {
      throw new InvariantViolation(
          CLUSTERS_ARE_ISOLATED, "a copy has changed " + other.second.changedObject);
    }
    if (stepsLeft > 0 && sim.now - tokenReadAt > 8 * sim.backups.settings().leaseMs() * MS) {
      stepsLeft = latestFencingToken().equals(fencingToken) ? 0 : stepsLeft;
      fencingToken = latestFencingToken();
      tokenReadAt = sim.now;
    }
  }

  /** Runs the second cluster up to the first one's next event. */
  void keepUp() {
    if (other != null && other.second.sharesFolder) {
      watchFolder();
    }
    while (stepsLeft > 0 && other.scheduler.nextEventTime() <= sim.scheduler.nextEventTime()) {
      stepsLeft--;
      try {
        other.step();
      } catch (InvariantViolation broken) {
        if (broken.getCause() instanceof InvariantError) {
          // A node's own checks must hold whatever the other cluster does.
          throw broken;
        }
        // Its invariants assume that it has its store and its addresses for itself.
        sim.coverage.count("second-ended-by-" + CoverageCounters.displayName(broken.invariant()));
        sim.trace.note("the second cluster ends: " + broken.detail());
        stepsLeft = 0;
      }
    }
  }

  /** Returns the node, in either cluster, that receives a message to this address. */
  SimulatedNode nodeAt(String address, SimulatedNode sender) {
    int id = ClusterTopology.idOf(address);
    SimulatedNode own = sim.node(id);
    if (other == null || id > other.nodes().size() || !other.node(id).address.equals(address)) {
      return own;
    }
    if (!own.address.equals(address)) {
      return other.node(id);
    }
    // An empty node that hears only the stranger at one of its voters' addresses must believe it.
    boolean isReused = !isSecond && !own.isUp() && sender.cluster != null;
    if (isReused) {
      sim.coverage.count("address-reused");
    }
    return isReused ? other.node(id) : own;
  }

  /** Sends a follower's request if the broker's address belongs to the other cluster. */
  boolean maybeSendToOtherCluster(SimulatedNode from, int broker, ReplicaRequest<?> request) {
    RegisteredBroker known = other == null ? null : from.quorum().image().brokers().get(broker);
    SimulatedNode to = known == null ? from : nodeAt(known.address(), from);
    if (to.sim == sim) {
      return false;
    }
    NodeIdentity sender = from.quorum().messageFilter().self();
    send(
        from,
        to,
        request,
        () -> {
          SimulatedReplica replica = to.sim.replicaAt(to.id, request.partition());
          if (replica != null && to.quorum().identity.check(sender).isEmpty()) {
            replica.handleRequest(request, response -> {});
          }
        });
    return true;
  }

  static void send(SimulatedNode from, SimulatedNode to, Object message, Runnable delivery) {
    if (from.sim == to.sim) {
      to.sim.network.send(from.id, to.id, message, delivery);
    } else if (to.cluster != null || !to.sim.voterAddresses.contains(from.address)) {
      to.sim.coverage.count("message-between-clusters");
      long delay = Math.max(0, from.sim.now - to.sim.now) + 1 + to.sim.random.below(2 * MS);
      to.after(delay, VirtualTimeScheduler.Kind.DELIVERY, message, delivery);
    }
  }
}
