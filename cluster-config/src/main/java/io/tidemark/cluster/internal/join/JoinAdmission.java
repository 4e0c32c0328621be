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
import io.tidemark.cluster.internal.replica.BrokerShardAllocationStrategy;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.wire.ArteryControlStream;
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
  private static final String QUESTION = "tidemark-members:";

  /** How long a join request is held before it is dropped. Dropping is safe, because the joining node repeats the request. */
  private static final Duration MAX_HOLD = Duration.ofSeconds(10);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Set<MemberStatus> RUNNING =
      Set.of(MemberStatus.joining(), MemberStatus.weaklyUp(), MemberStatus.up());

  /**
   * A join request that is being held back.
   *
   * @param daemon the path of the joining node's cluster daemon
   * @param deliver passes the request to Akka
   */
  private record Request(UniqueAddress node, String daemon, Runnable deliver, long deadline) {
    boolean hasExpired() {
      return System.nanoTime() - deadline >= 0;
    }
  }

  private final ActorSystem system;
  private final Set<UniqueAddress> held = ConcurrentHashMap.newKeySet();

  JoinAdmission(ActorSystem system) {
    this.system = system;
  }

  /**
   * Delivers a join request once all running members have reached the node. It drops a request that
   * repeats one which is still held. The result completes when the request is no longer held.
   */
  CompletionStage<Void> admit(UniqueAddress node, String daemon, Runnable deliver) {
    if (!held.add(node)) {
      return CompletableFuture.completedFuture(null);
    }
    Request request = new Request(node, daemon, deliver, System.nanoTime() + MAX_HOLD.toNanos());
    return CompletableFuture.completedFuture(List.<String>of())
        .thenCompose(nobody -> awaitMembers(request, nobody))
        .whenComplete((done, failure) -> held.remove(node));
  }

  /**
   * Polls the joining node until all running members have reached it, and then delivers its join request. An expired request is dropped.
   *
   * @param confirmed the members that are known to reach the node
   */
  private CompletionStage<Void> awaitMembers(Request request, List<String> confirmed) {
    List<String> members = runningMembersExcept(request.node().address());
    if (confirmed.containsAll(members)) {
      return deliver(request);
    }
    if (request.hasExpired()) {
      return CompletableFuture.completedFuture(null);
    }
    Identify question = new Identify(QUESTION + String.join(",", members));
    return ForeignStages.detachInline(
            Patterns.ask(system.actorSelection(request.daemon()), question, MAX_HOLD))
        .thenComposeAsync(
            response -> {
              boolean allReachIt = response instanceof ActorIdentity || "".equals(response);
              return awaitMembers(request, allReachIt ? members : List.of());
            },
            executor());
  }

  /**
   * Passes the request to Akka. If the node's previous process is still a member, Akka only downs
   * that member, and the node would repeat its request 10 s later. The request is therefore
   * delivered a second time as soon as the previous process has been removed.
   */
  private CompletionStage<Void> deliver(Request request) {
    boolean hadPredecessor = hasPredecessor(request.node());
    request.deliver().run();
    return hadPredecessor ? awaitRemoval(request) : CompletableFuture.completedFuture(null);
  }

  /** Waits until Akka has removed the joining node's previous process, and then repeats the admission. */
  private CompletionStage<Void> awaitRemoval(Request request) {
    if (request.hasExpired()) {
      return CompletableFuture.completedFuture(null);
    }
    if (!hasPredecessor(request.node())) {
      return awaitMembers(request, List.of());
    }
    CompletableFuture<Void> pause = new CompletableFuture<>();
    return pause
        .completeOnTimeout(null, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
        .thenComposeAsync(elapsed -> awaitRemoval(request), executor());
  }

  /** Returns whether an earlier process with the node's address is still a member of the Akka cluster. */
  private boolean hasPredecessor(UniqueAddress node) {
    return Cluster.get(system)
        .state()
        .members()
        .exists(it -> it.address().equals(node.address()) && !it.uniqueAddress().equals(node));
  }

  /** Returns the {@code host:port} of each running, reachable member other than this node and the joining node. */
  private List<String> runningMembersExcept(Address joining) {
    Cluster cluster = Cluster.get(system);
    List<String> members = new ArrayList<>();
    for (Member member : cluster.state().getMembers()) {
      Address address = member.address();
      if (RUNNING.contains(member.status())
          && !address.equals(joining)
          && !address.equals(cluster.selfAddress())
          && ArteryControlStream.isReachableMember(Adapter.toTyped(system), address)) {
        members.add(BrokerShardAllocationStrategy.hostPort(address));
      }
    }
    return members;
  }

  /** Returns whether the message is a member's request that this joining node report which members cannot reach it. */
  static boolean isQuestion(Identify message) {
    return message.messageId() instanceof String text && text.startsWith(QUESTION);
  }

  /** Responds to a reachability request with the members that have not reached this node yet. It first waits briefly for them, which also limits how often the request is repeated. */
  void answer(Identify question, ActorRef replyTo) {
    String text = (String) question.messageId();
    List<String> members = List.of(text.substring(QUESTION.length()).split(","));
    PeerContacts contacts = PeerContacts.get(Adapter.toTyped(system));
    contacts.requireToJoin(members);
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
