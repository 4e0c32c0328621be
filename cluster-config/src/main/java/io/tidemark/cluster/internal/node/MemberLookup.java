package io.tidemark.cluster.internal.node;

import akka.actor.typed.ActorSystem;
import akka.cluster.Cluster;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import io.tidemark.internal.channel.artery.RemovedPeers;
import io.tidemark.internal.dispatch.ForeignStages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Looks up system actors on the other members of the Akka cluster. A stopping node needs to know
 * which members are alive or stopping right now, whereas Akka's gossip lags by seconds.
 *
 * <p>Invariant: only a member's own process can respond for it. An actor's path contains only the
 * address, at which a new process may run while its predecessor is still a member.
 */
record MemberLookup(ActorSystem<?> system) {
  static final Set<MemberStatus> GONE = Set.of(MemberStatus.down(), MemberStatus.removed());

  /** The name of Akka's own actor that exists on each member. */
  private static final String CLUSTER_DAEMON = "cluster";

  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(1);

  /** Returns the other members that have not been downed or removed. */
  List<Member> others() {
    Cluster cluster = Cluster.get(system);
    List<Member> others = new ArrayList<>();
    for (Member member : cluster.state().getMembers()) {
      if (!GONE.contains(member.status())
          && !member.uniqueAddress().equals(cluster.selfUniqueAddress())) {
        others.add(member);
      }
    }
    return others;
  }

  /** Returns whether a new process runs at the member's address. */
  boolean isReplaced(Member member) {
    return RemovedPeers.isReplaced(system, member.address(), member.uniqueAddress().longUid());
  }

  /** Returns those of the members that do not respond in time. */
  CompletionStage<List<Member>> findSilent(List<Member> members) {
    return findWithActor(CLUSTER_DAEMON, members)
        .thenApply(responding -> members.stream().filter(it -> !responding.contains(it)).toList());
  }

  /** Returns those of the members on which the system actor with this name exists. */
  CompletionStage<List<Member>> findWithActor(String name, List<Member> members) {
    Set<Member> found = ConcurrentHashMap.newKeySet();
    List<CompletableFuture<?>> lookups = new ArrayList<>();
    for (Member member : members) {
      lookups.add(
          ForeignStages.detach(
                  system
                      .classicSystem()
                      .actorSelection(member.address() + "/system/" + name)
                      .resolveOne(RESPONSE_TIMEOUT))
              .thenRun(() -> found.add(member))
              .toCompletableFuture());
    }
    return CompletableFuture.allOf(lookups.toArray(CompletableFuture<?>[]::new))
        .handle((all, notFound) -> found.stream().filter(it -> !isReplaced(it)).toList());
  }
}
