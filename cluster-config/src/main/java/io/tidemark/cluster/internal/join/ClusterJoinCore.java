package io.tidemark.cluster.internal.join;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AddClusterMember;
import io.tidemark.internal.protocol.controller.ControllerRequest.ClaimRecognition;
import io.tidemark.internal.protocol.controller.ControllerRequest.RemoveClusterMembers;
import io.tidemark.internal.protocol.metadata.RecognizedCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one node in the Akka cluster that the controller quorum recognizes ({@link
 * RecognizedCluster}). It compares the node's view of its Akka cluster with the metadata, tells the
 * controller about differences, and restarts the node if the controller has excluded it. This works
 * in the same way for seed nodes, Cluster Bootstrap and {@code Tidemark.joinCluster}. For the
 * latter, it also chooses the member to join. It performs no I/O.
 *
 * <p>Invariant: the node forms an Akka cluster only after the quorum has committed that this
 * cluster is the recognized one.
 */
public final class ClusterJoinCore {
  /** How soon an effect is repeated if it has not changed the metadata or the membership. */
  static final long REPEAT_INTERVAL_NANOS = MILLISECONDS.toNanos(200);

  /**
   * How long the node tries to join through one member. Akka ignores the welcome of a member that
   * was asked earlier, so changing often could keep a slow node out for ever.
   */
  static final long JOIN_ATTEMPT_NANOS = SECONDS.toNanos(3);

  public sealed interface Effect {
    /** Sends a request to the controller. The result arrives with the metadata. */
    record SendToController(ControllerRequest request) implements Effect {}

    /** Joins the member at this {@code host:port}. The node's own address forms a new cluster. */
    record Join(String address) implements Effect {}

    /**
     * Says that this process can never enter the recognized cluster. It must restart if the
     * application needs the membership.
     */
    record Restart() implements Effect {}
  }

  /**
   * The properties of this node that do not change while it runs.
   *
   * @param uid the UID of this node's actor system
   * @param address its {@code host:port}
   * @param downingTimeNanos how long Akka needs to down a member that is cut off
   */
  public record Setup(long uid, String address, long downingTimeNanos, boolean hasFastFailover) {}

  /** This node's status in Akka Cluster. */
  public enum Status {
    /** It has not joined, and the application does the joining, for example with seed nodes. */
    OUTSIDE,
    /** It has not joined, and the application has called {@code Tidemark.joinCluster}. */
    WANTS_TO_JOIN,
    /** It is joining or weakly up, so it may not know all members yet. */
    JOINING,
    UP,
    /** It has been downed or removed, but its actor system keeps running. */
    DOWN
  }

  /**
   * What this node knows about its own Akka cluster. Members are identified by their UIDs.
   *
   * @param seenBy the members that have seen the current gossip. Being listed proves less, because
   *     a node that has asked two clusters to admit it is listed in both. Akka fills the view with
   *     the members of its first gossip one by one, and this set is empty until it has added them
   *     all
   */
  public record View(Status status, Set<Long> members, Set<Long> seenBy) {}

  private final Setup node;

  /**
   * When each member of this node's cluster appeared, or last had seen the current gossip. Removed
   * members stay while they are registered. The entry of this node itself is the time of its join.
   */
  private final Map<Long, Long> lastHeardNanos = new HashMap<>();

  private List<Effect> lastEffects = List.of();
  private long lastEffectsNanos;
  private boolean isExcluded;

  /** The {@code host:port} of the member through which the node last tried to join, if any. */
  private @Nullable String joinTarget;

  private long joinTargetSinceNanos;

  public ClusterJoinCore(Setup node) {
    this.node = node;
  }

  /**
   * Compares the metadata with this node's view of its Akka cluster, and returns the effects that
   * bring them into agreement. Call it regularly. Read the view after the metadata, so that the
   * view cannot lack a member that had joined this node's cluster when the metadata was written.
   *
   * @param deadBrokerIds the IDs of the brokers whose hosts refuse connections to them
   * @param nowNanos a monotonic time in nanoseconds
   */
  public List<Effect> decide(
      MetadataImage metadata, View view, Set<Integer> deadBrokerIds, long nowNanos) {
    Map<Long, RegisteredBroker> brokers = metadata.brokersByUid();
    updateLastHeard(view, brokers.keySet(), nowNanos);
    if (!brokers.containsKey(node.uid())) {
      // The controller may yet reject this node, and the metadata may be left from an earlier run.
      return List.of();
    }
    RecognizedCluster cluster = metadata.nodes().recognizedCluster();
    if (cluster.excludes(node.uid())) {
      // A node that is down has already been dealt with as the application's settings say.
      boolean mustRestart = !isExcluded && view.status() != Status.DOWN;
      isExcluded = true;
      return mustRestart ? List.of(new Effect.Restart()) : List.of();
    }
    List<Effect> effects;
    if (cluster.hasMember(node.uid())) {
      effects = decideAsMember(cluster, view);
    } else {
      List<RegisteredBroker> members =
          cluster.members().stream().map(brokers::get).filter(Objects::nonNull).toList();
      effects = decideAsNewcomer(cluster, members, view, deadBrokerIds, nowNanos);
    }
    if (effects.equals(lastEffects) && nowNanos - lastEffectsNanos < REPEAT_INTERVAL_NANOS) {
      return List.of();
    }
    lastEffects = effects;
    lastEffectsNanos = nowNanos;
    return effects;
  }

  /**
   * Records which members are new or have seen the current gossip, and forgets those that are
   * neither members nor registered brokers any longer.
   */
  private void updateLastHeard(View view, Set<Long> registeredUids, long nowNanos) {
    for (long uid : view.members()) {
      boolean isGossipingPeer = uid != node.uid() && view.seenBy().contains(uid);
      if (!lastHeardNanos.containsKey(uid) || isGossipingPeer) {
        lastHeardNanos.put(uid, nowNanos);
      }
    }
    lastHeardNanos
        .keySet()
        .removeIf(uid -> !view.members().contains(uid) && !registeredUids.contains(uid));
  }

  /**
   * Returns the effects for a node that the quorum recognizes as a member. The node forms the Akka
   * cluster if it has not joined yet, and otherwise tells the controller about members that Akka
   * has removed.
   */
  private List<Effect> decideAsMember(RecognizedCluster cluster, View view) {
    if (view.status() == Status.WANTS_TO_JOIN) {
      // Only a successful claim makes a node a member before it has joined.
      return List.of(new Effect.Join(node.address()));
    }
    // A downed node sees all members disappear, and so can speak only for itself.
    List<Long> removed =
        view.status() == Status.DOWN
            ? List.of(node.uid())
            : cluster.members().stream().filter(uid -> wasRemoved(uid, view)).toList();
    if (removed.isEmpty()) {
      return List.of();
    }
    return List.of(new Effect.SendToController(new RemoveClusterMembers(node.uid(), removed)));
  }

  /**
   * Returns whether the member was once in this node's view of the Akka cluster, but no longer is.
   */
  private boolean wasRemoved(long uid, View view) {
    return lastHeardNanos.containsKey(uid) && !view.members().contains(uid);
  }

  /**
   * Returns the effects for a node that the quorum does not recognize as a member yet. The node
   * tries to join a recognized member, asks the controller to add it once they exchange gossip, or
   * requests that its own cluster be recognized instead.
   */
  private List<Effect> decideAsNewcomer(
      RecognizedCluster cluster,
      List<RegisteredBroker> members,
      View view,
      Set<Integer> deadBrokerIds,
      long nowNanos) {
    if (view.status() == Status.OUTSIDE || view.status() == Status.DOWN) {
      return List.of();
    }
    List<Effect> effects = new ArrayList<>();
    if (view.status() == Status.WANTS_TO_JOIN) {
      chooseJoinTarget(members, deadBrokerIds, nowNanos)
          .map(Effect.Join::new)
          .ifPresent(effects::add);
      effects.add(claimRecognition(cluster, members, /* hasJoined= */ false, deadBrokerIds));
      return effects;
    }
    for (long member : cluster.members()) {
      if (view.seenBy().contains(member)) {
        return List.of(new Effect.SendToController(new AddClusterMember(node.uid(), member)));
      }
    }
    // The controller excludes a node that claims recognition in vain. So wait while this node's
    // view may be incomplete, or a recognized member in it may still turn out to gossip.
    boolean mayBeIncomplete =
        (view.status() == Status.JOINING || view.seenBy().isEmpty())
            && wasHeardRecently(node.uid(), view, nowNanos);
    if (mayBeIncomplete
        || members.stream().anyMatch(it -> wasHeardRecently(it.uid(), view, nowNanos))) {
      return List.of();
    }
    return List.of(claimRecognition(cluster, members, /* hasJoined= */ true, deadBrokerIds));
  }

  /**
   * Returns whether a current member has appeared or gossiped within the time that Akka needs to
   * down an unreachable member.
   */
  private boolean wasHeardRecently(long uid, View view, long nowNanos) {
    return view.members().contains(uid)
        && nowNanos - lastHeardNanos.getOrDefault(uid, nowNanos) < node.downingTimeNanos();
  }

  /**
   * Builds the request that the controller recognize this node's Akka cluster in place of the
   * current one. It names the current members that refuse connections, as evidence that they have
   * exited.
   */
  private Effect claimRecognition(
      RecognizedCluster cluster,
      List<RegisteredBroker> members,
      boolean hasJoined,
      Set<Integer> deadBrokerIds) {
    return new Effect.SendToController(
        new ClaimRecognition(
            node.uid(),
            cluster.epoch(),
            hasJoined,
            members.stream()
                .filter(it -> deadBrokerIds.contains(it.id()))
                .map(RegisteredBroker::uid)
                .toList(),
            NANOSECONDS.toMillis(node.downingTimeNanos()),
            node.hasFastFailover()));
  }

  /**
   * Returns the address of the member to join through, rotating among the running members. A node
   * never waits for another one to join first: Akka admits no restarted node while a member is
   * unreachable, and that member may be this node's previous process, which Akka downs only when
   * this node asks to join.
   */
  private Optional<String> chooseJoinTarget(
      List<RegisteredBroker> members, Set<Integer> deadBrokerIds, long nowNanos) {
    List<RegisteredBroker> running =
        members.stream()
            .filter(it -> !it.shuttingDown() && !(it.fenced() && it.interrupted()))
            // An earlier process with another broker ID may have had this node's address.
            .filter(it -> !it.address().equals(node.address()))
            .toList();
    // If all of them refuse connections, a firewall may reject this node's connections to them.
    boolean allSeemDead = running.stream().allMatch(it -> deadBrokerIds.contains(it.id()));
    List<String> candidates =
        running.stream()
            .filter(it -> allSeemDead || !deadBrokerIds.contains(it.id()))
            .map(RegisteredBroker::address)
            .toList();
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    int currentIndex = joinTarget == null ? -1 : candidates.indexOf(joinTarget);
    if (currentIndex < 0 || nowNanos - joinTargetSinceNanos >= JOIN_ATTEMPT_NANOS) {
      currentIndex = (currentIndex + 1) % candidates.size();
      joinTarget = candidates.get(currentIndex);
      joinTargetSinceNanos = nowNanos;
    }
    return Optional.of(candidates.get(currentIndex));
  }
}
