package io.tidemark.cluster.internal.join;

import akka.actor.typed.ActorSystem;
import akka.cluster.Cluster;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.UniqueAddress;
import io.tidemark.cluster.internal.DowningCheck;
import io.tidemark.cluster.internal.NodeAddresses;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.text.EscapingLogger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;

/**
 * Tells the operator about dead members that nobody downs. While Akka lists such a member, it
 * admits no restarted node, and moves no singleton or shard away from that member. Tidemark does
 * not down the member itself, because it may only be cut off and still run a singleton.
 *
 * <p>A member counts as dead while it is unreachable and not in service as a broker. A downing
 * provider first gets the time to down it.
 */
final class DeadMemberReporter {
  private static final Logger LOG = EscapingLogger.of(DeadMemberReporter.class);

  private final ActorSystem<?> system;
  private final BooleanSupplier hasClusterActors;
  private final boolean hasProvider;
  private Map<UniqueAddress, Long> deadSinceNanos = Map.of();
  private volatile List<String> reported = List.of();

  DeadMemberReporter(ActorSystem<?> system, BooleanSupplier hasClusterActors) {
    this.system = system;
    this.hasClusterActors = hasClusterActors;
    this.hasProvider = DowningCheck.isConfigured(system.settings().config());
  }

  /** Returns the {@code host:port} of each reported member. Any thread may call this. */
  List<String> addresses() {
    return reported;
  }

  /** Looks for dead members, and logs each new one. Call it regularly, from a single actor. */
  void update(MetadataImage metadata, long downingTimeNanos, long nowNanos) {
    Map<UniqueAddress, Long> dead = new HashMap<>();
    for (Member member : Cluster.get(system).state().getUnreachable()) {
      UniqueAddress process = member.uniqueAddress();
      RegisteredBroker broker = metadata.brokersByUid().get(process.longUid());
      boolean isAboutToBeRemoved =
          List.of(MemberStatus.exiting(), MemberStatus.down()).contains(member.status());
      if (!isAboutToBeRemoved && (broker == null || broker.fenced())) {
        dead.put(process, deadSinceNanos.getOrDefault(process, nowNanos));
      }
    }
    deadSinceNanos = dead;
    long graceNanos = hasProvider ? 2 * downingTimeNanos : 0;
    List<String> overdue =
        dead.entrySet().stream()
            .filter(it -> nowNanos - it.getValue() >= graceNanos)
            .map(it -> NodeAddresses.hostPort(it.getKey().address()))
            .sorted()
            .toList();
    overdue.stream().filter(it -> !reported.contains(it)).forEach(this::log);
    reported = overdue;
  }

  private void log(String address) {
    if (hasProvider) {
      LOG.warn(
          "The member at {} is unreachable, but has not been downed, so its singletons and shards do"
              + " not move. Only Akka's leader resolves a failure: check that all members have the same"
              + " akka.cluster.downing-provider-class",
          address);
    } else if (hasClusterActors.getAsBoolean()) {
      LOG.warn(
          "The member at {} is unreachable, and no downing provider is set, so its singletons and"
              + " shards do not move. Restart it at that address, or down it once it has stopped",
          address);
    } else {
      LOG.info(
          "The member at {} is unreachable. Akka lists it until it restarts at that address or is"
              + " downed. Topics and state machines do not depend on that",
          address);
    }
  }
}
