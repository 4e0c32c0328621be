package io.tidemark.cluster.internal.join;

import akka.actor.ActorIdentity;
import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Address;
import akka.actor.Identify;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.Cluster;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.UniqueAddress;
import akka.pattern.Patterns;
import io.tidemark.cluster.internal.NodeAddresses;
import io.tidemark.internal.channel.artery.ReachableMembers;
import io.tidemark.internal.dispatch.ForeignStages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Holds back a node's request to join the Akka cluster until every running member can reach that
 * node. This class is thread-safe.
 *
 * <p>Akka admits a node as soon as one member can reach it. If another member still has the node's
 * previous IP address in a DNS cache, the two then report each other as unreachable, and Akka's
 * split brain resolver downs both. Outside of the cluster, the new node harms nobody while it
 * waits.
 *
 * <p>The member that has received the request sends the list of running members to the joining
 * node, which contacts them ({@link PeerContacts}). A member that has crashed or is paused drops
 * out of that list when Akka's failure detector notices it. The list travels in an {@link Identify}
 * message, so that a node without Tidemark responds too. Such a node is admitted at once.
 */
final class JoinAdmission {
  private static final String REACHABILITY_REQUEST_PREFIX = "tidemark-members:";

  /**
   * How long a join request is held before it is dropped. Dropping is safe, because the joining
   * node repeats the request.
   */
  private static final Duration MAX_HOLD_TIME = Duration.ofSeconds(10);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Set<MemberStatus> RUNNING_STATUSES =
      Set.of(MemberStatus.joining(), MemberStatus.weaklyUp(), MemberStatus.up());

  /**
   * A join request that is being held back.
   *
   * @param daemonPath the path of the joining node's cluster daemon
   * @param deliver passes the request to Akka
   */
  private record HeldJoin(
      UniqueAddress node, String daemonPath, Runnable deliver, long deadlineNanos) {
    boolean hasExpired() {
      return System.nanoTime() - deadlineNanos >= 0;
    }
  }

  private final ActorSystem system;
  private final Set<UniqueAddress> heldNodes = ConcurrentHashMap.newKeySet();

  JoinAdmission(ActorSystem system) {
    this.system = system;
  }

  /**
   * Delivers a join request once all running members have reached the node. It drops a request that
   * repeats one which is still held. The result completes when the request is no longer held.
   */
  CompletionStage<Void> admit(UniqueAddress node, String daemonPath, Runnable deliver) {
    if (!heldNodes.add(node)) {
      return CompletableFuture.completedFuture(null);
    }
    HeldJoin request =
        new HeldJoin(node, daemonPath, deliver, System.nanoTime() + MAX_HOLD_TIME.toNanos());
    return CompletableFuture.completedFuture(List.<String>of())
        .thenCompose(nobody -> deliverWhenReachable(request, nobody))
        .whenComplete((done, failure) -> heldNodes.remove(node));
  }

  /**
   * Polls the joining node until all running members have reached it, and then delivers its join
   * request. An expired request is dropped.
   *
   * @param confirmedMembers the members that are known to reach the node
   */
  private CompletionStage<Void> deliverWhenReachable(
      HeldJoin request, List<String> confirmedMembers) {
    List<String> members = runningMembersExcept(request.node().address());
    if (confirmedMembers.containsAll(members)) {
      return deliver(request);
    }
    if (request.hasExpired()) {
      return CompletableFuture.completedFuture(null);
    }
    Identify reachabilityRequest =
        new Identify(REACHABILITY_REQUEST_PREFIX + String.join(",", members));
    return ForeignStages.detachInline(
            Patterns.ask(
                system.actorSelection(request.daemonPath()), reachabilityRequest, MAX_HOLD_TIME))
        .thenComposeAsync(
            response -> {
              boolean allReachIt = response instanceof ActorIdentity || "".equals(response);
              return deliverWhenReachable(request, allReachIt ? members : List.of());
            },
            executor());
  }

  /**
   * Passes the request to Akka. If the node's previous process is still a member, Akka only downs
   * that member, and the node would repeat its request 10 s later. The request is therefore
   * delivered a second time as soon as the previous process has been removed.
   */
  private CompletionStage<Void> deliver(HeldJoin request) {
    boolean hadPredecessor = hasPredecessor(request.node());
    request.deliver().run();
    return hadPredecessor
        ? awaitPredecessorRemoval(request)
        : CompletableFuture.completedFuture(null);
  }

  /**
   * Waits until Akka has removed the joining node's previous process, and then repeats the
   * admission.
   */
  private CompletionStage<Void> awaitPredecessorRemoval(HeldJoin request) {
    if (request.hasExpired()) {
      return CompletableFuture.completedFuture(null);
    }
    if (!hasPredecessor(request.node())) {
      return deliverWhenReachable(request, List.of());
    }
    CompletableFuture<Void> pause = new CompletableFuture<>();
    return pause
        .completeOnTimeout(null, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
        .thenComposeAsync(elapsed -> awaitPredecessorRemoval(request), executor());
  }

  /**
   * Returns whether an earlier process with the node's address is still a member of the Akka
   * cluster.
   */
  private boolean hasPredecessor(UniqueAddress node) {
    return Cluster.get(system)
        .state()
        .members()
        .exists(it -> it.address().equals(node.address()) && !it.uniqueAddress().equals(node));
  }

  /**
   * Returns the {@code host:port} of each running, reachable member other than this node and the
   * joining node.
   */
  private List<String> runningMembersExcept(Address joining) {
    Cluster cluster = Cluster.get(system);
    List<String> members = new ArrayList<>();
    for (Member member : cluster.state().getMembers()) {
      Address address = member.address();
      if (RUNNING_STATUSES.contains(member.status())
          && !address.equals(joining)
          && !address.equals(cluster.selfAddress())
          && ReachableMembers.contains(Adapter.toTyped(system), address)) {
        members.add(NodeAddresses.hostPort(address));
      }
    }
    return members;
  }

  /**
   * Returns whether the message is a member's request that this joining node report which members
   * cannot reach it.
   */
  static boolean isReachabilityRequest(Identify message) {
    return message.messageId() instanceof String text
        && text.startsWith(REACHABILITY_REQUEST_PREFIX);
  }

  /**
   * Responds to a reachability request with the members that have not reached this node yet. It
   * first waits briefly for them, which also limits how often the request is repeated.
   */
  void handleReachabilityRequest(Identify reachabilityRequest, ActorRef replyTo) {
    String text = (String) reachabilityRequest.messageId();
    List<String> members = List.of(text.substring(REACHABILITY_REQUEST_PREFIX.length()).split(","));
    PeerContacts contacts = PeerContacts.get(Adapter.toTyped(system));
    contacts.setRequiredToJoin(members);
    contacts
        .probe(members)
        .completeOnTimeout(null, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
        .thenRunAsync(
            () ->
                replyTo.tell(String.join(",", contacts.silentAmong(members)), ActorRef.noSender()),
            executor());
  }

  private Executor executor() {
    return system.dispatchers().lookup("tidemark.dispatcher");
  }
}
