package io.tidemark.cluster.internal.join;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import akka.actor.ActorIdentity;
import akka.actor.Identify;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.cluster.MemberStatus;
import akka.cluster.typed.Cluster;
import akka.pattern.Patterns;
import io.tidemark.cluster.internal.NodeAddresses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.extension.ExtensionIds;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds out which members of the Akka cluster can reach this actor system through Akka's remoting
 * while it joins. This class is thread-safe.
 *
 * <p>A restarted pod has a new IP address, but a peer may have the old one in a DNS cache. The pod
 * then reaches that peer, while nothing comes back. Artery sends a response over the responder's
 * own connection, so a response to {@link Identify} proves that both directions work. Members
 * without Tidemark respond too. Peers are identified by {@code host:port}.
 */
public final class PeerContacts implements Extension {
  private static final long PROBE_INTERVAL_NANOS = MILLISECONDS.toNanos(250);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

  /** Longer than the 10 s after which Akka repeats a join request, which renews the list. */
  private static final long JOIN_REQUIREMENT_NANOS = SECONDS.toNanos(15);

  private static final ExtensionId<PeerContacts> ID = ExtensionIds.typed(PeerContacts::new);

  private final class Peer {
    private final String address;
    private final CompletableFuture<Void> responded = new CompletableFuture<>();
    private long nextProbeNanos = System.nanoTime();

    Peer(String address) {
      this.address = address;
    }

    /**
     * Sends the peer an {@link Identify} message, unless it has already responded or was probed
     * recently.
     */
    synchronized void probe() {
      long now = System.nanoTime();
      if (responded.isDone() || now - nextProbeNanos < 0) {
        return;
      }
      nextProbeNanos = now + PROBE_INTERVAL_NANOS;
      String path =
          "%s://%s@%s/system/cluster"
              .formatted(system.address().protocol(), system.name(), address);
      ForeignStages.detachInline(
              Patterns.ask(
                  system.classicSystem().actorSelection(path), new Identify(0), RESPONSE_TIMEOUT))
          .thenAccept(this::handleResponse);
    }

    private void handleResponse(Object response) {
      // Another member responds if it has inherited the IP address that the name resolved to.
      if (response instanceof ActorIdentity identity
          && identity
              .getActorRef()
              .map(ref -> NodeAddresses.hostPort(ref.path().address()))
              .filter(address::equals)
              .isPresent()) {
        responded.complete(null);
      }
    }
  }

  private final ActorSystem<?> system;
  private final Map<String, Peer> peers = new ConcurrentHashMap<>();
  private volatile List<String> requiredToJoin = List.of();
  private volatile long requiredSinceNanos;

  private PeerContacts(ActorSystem<?> system) {
    this.system = system;
  }

  public static PeerContacts get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Contacts the peers that have not responded yet. Call it repeatedly, because messages can be
   * lost. The result completes when all of these peers have responded.
   */
  CompletableFuture<Void> probe(Collection<String> addresses) {
    List<Peer> probed = addresses.stream().map(it -> peers.computeIfAbsent(it, Peer::new)).toList();
    probed.forEach(Peer::probe);
    return CompletableFuture.allOf(
        probed.stream().map(it -> it.responded).toArray(CompletableFuture<?>[]::new));
  }

  /** Returns those of the peers that have never responded, in alphabetical order. */
  List<String> silentAmong(Collection<String> addresses) {
    return addresses.stream()
        .filter(it -> !peers.containsKey(it) || !peers.get(it).responded.isDone())
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Returns the members that keep this node out of the Akka cluster because they cannot reach it,
   * according to the member that handles its join request. That member's word expires, because a
   * node can also stay outside for other reasons, long after a silent member has died.
   */
  public List<String> membersBlockingJoin() {
    boolean isWaitingToJoin =
        System.nanoTime() - requiredSinceNanos < JOIN_REQUIREMENT_NANOS
            && Cluster.get(system).selfMember().status().equals(MemberStatus.removed());
    return isWaitingToJoin ? silentAmong(requiredToJoin) : List.of();
  }

  /**
   * Returns whether this node cannot join the Akka cluster yet, because members cannot reach it.
   */
  public boolean isHeldOutsideOfCluster() {
    return !membersBlockingJoin().isEmpty();
  }

  void setRequiredToJoin(List<String> members) {
    requiredToJoin = members;
    requiredSinceNanos = System.nanoTime();
  }

  /** Describes the wait for these peers, in words that complete "The node waits for". */
  static String describeWaitFor(List<String> silentPeers) {
    return ("its peers %s to reach it. If they are running and this node's IP address has changed,"
            + " a DNS cache still gives them the old address. Otherwise, check the network")
        .formatted(silentPeers);
  }
}
