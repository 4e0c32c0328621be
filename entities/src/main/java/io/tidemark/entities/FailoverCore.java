package io.tidemark.entities;

import io.tidemark.broker.EndedSessions;
import io.tidemark.broker.SessionLease;
import io.tidemark.entities.FailoverEffect.Confirm;
import io.tidemark.entities.FailoverEffect.Down;
import io.tidemark.entities.FailoverEffect.EndNode;
import io.tidemark.entities.FailoverEffect.Report;
import io.tidemark.metadata.Broker;
import io.tidemark.protocol.ControllerResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Decides which members of the Akka cluster may run entities, by what the controller quorum has
 * committed. A pure core.
 *
 * <p>Invariant: a member is removed only when its session lease is over forever, or when it never
 * had one. So its entities, which work under that lease, have stopped before others start them.
 * Without a quorum, {@link KeepMajority} decides instead.
 */
final class FailoverCore {
  /** A member that the quorum counts as alive may be unreachable for so long. */
  static final long UNREACHABLE_NANOS = 20_000_000_000L;

  /** Shorter waits are not logged: for a quorum at the start, and later for a lease. */
  private static final long START_NANOS = 10_000_000_000L;

  private static final long PAUSE_NANOS = 1_000_000_000;

  private final int brokerId;
  private final long uid;
  private final String address;
  private final SessionLease lease = new SessionLease();
  private final EndedSessions sessions;
  private final KeepMajority fallback;

  /** Of each actor system, the incarnation that its broker had last. */
  private final Map<Long, UUID> incarnations = new HashMap<>();

  private final Set<Long> downed = new HashSet<>();
  private final Map<Long, Long> unreachableSince = new HashMap<>();
  private Map<Long, Broker> brokers = Map.of();
  private long seenOffset;
  private @Nullable UUID registered;
  private boolean ran;
  private long pausedSince;
  private boolean pauseReported;
  private String reportedFallback = "";

  /**
   * @param uid of this actor system
   * @param address its {@code host:port}
   * @param sessionNanos the session time-out, the same on all nodes
   * @param now a monotonic time in nanoseconds, not negative, as in all methods
   */
  FailoverCore(
      int brokerId, long uid, String address, long sessionNanos, KeepMajority fallback, long now) {
    this.fallback = fallback;
    this.brokerId = brokerId;
    this.uid = uid;
    this.address = address;
    this.sessions = new EndedSessions(sessionNanos);
    this.pausedSince = now;
  }

  /**
   * Committed metadata. A node that reads its log again meets older ones, which are ignored.
   *
   * @param offset up to which the brokers are known
   */
  List<FailoverEffect> metadataChanged(long offset, Collection<Broker> newer, long now) {
    if (offset < seenOffset) {
      return List.of();
    }
    seenOffset = offset;
    sessions.metadataChanged(offset, newer, now);
    Map<Long, Broker> byUid = new HashMap<>();
    newer.forEach(broker -> byUid.put(uidOf(broker.incarnation()), broker));
    brokers = byUid;
    byUid.forEach((process, broker) -> incarnations.put(process, broker.incarnation()));
    Broker self = brokers.get(uid);
    boolean isLost = registered != null && (self == null || !self.incarnation().equals(registered));
    if (self != null) {
      registered = self.incarnation();
      isLost |= self.interrupted();
    }
    return isLost ? end("the controller quorum has fenced this node") : List.of();
  }

  /** This node has seen that the process of that incarnation has ended. */
  void processEnded(UUID incarnation) {
    sessions.processEnded(incarnation);
    fallback.processEnded(uidOf(incarnation));
  }

  /** The answer to a {@link Confirm}. */
  void confirmed(long requestId, ControllerResponse response, long now) {
    lease.answered(requestId, response, now);
  }

  /** Another member does not listen to this node any more, and will not again. */
  List<FailoverEffect> quarantined() {
    return end("another node has removed this one from the Akka cluster");
  }

  private List<FailoverEffect> end(String reason) {
    if (lease.isOver()) {
      return List.of();
    }
    lease.end();
    String message =
        "Node %d (%s) ends its actor system: %s. Other nodes run its entities. Start it again";
    return List.of(new Report(true, message.formatted(brokerId, address, reason)), new EndNode());
  }

  /** The addresses of the members that may get shards, because the quorum gives them leases. */
  Set<String> ready(Collection<OtherMember> others) {
    Set<String> ready = new HashSet<>();
    for (OtherMember member : others) {
      Broker broker = brokers.get(member.uid());
      if (broker != null && !broker.fenced() && !broker.interrupted()) {
        ready.add(member.address());
      }
    }
    return ready;
  }

  /** When this node's entities have to stop, unless that changes; see {@link SessionLease}. */
  long leaseEndsAt() {
    return lease.isOver() || fallback.blocks()
        ? -1
        : Math.max(lease.endsAt(), fallback.runsUntil());
  }

  /**
   * Due about every 50 ms.
   *
   * @param others the other members of the Akka cluster, as this node knows them
   */
  List<FailoverEffect> timePassed(Collection<OtherMember> others, long now) {
    List<FailoverEffect> out = new ArrayList<>();
    if (lease.isOver()) {
      return out;
    }
    if (registered != null) {
      UUID incarnation = registered;
      lease.due(now).ifPresent(id -> out.add(new Confirm(id, incarnation)));
    }
    fallback.timePassed(others, it -> isFenced(it, now), lease.isValid(now), now);
    if (fallback.mustRestart()) {
      return end("it was cut off from most members for too long");
    }
    reportPause(now, out);
    reportFallback(now, out);
    Set<Long> present = new HashSet<>();
    for (OtherMember member : others) {
      present.add(member.uid());
      if (fallback.removes(member)) {
        downWithoutQuorum(member, out);
      } else if (!fallback.protects(member)) {
        judge(member, now, out);
      }
    }
    downed.retainAll(present);
    unreachableSince.keySet().retainAll(present);
    incarnations.keySet().removeIf(it -> !present.contains(it) && !brokers.containsKey(it));
    return out;
  }

  private boolean isFenced(OtherMember member, long now) {
    UUID incarnation = incarnations.get(member.uid());
    return incarnation != null && sessions.isOver(incarnation, now);
  }

  private void reportFallback(long now, List<FailoverEffect> out) {
    String message = "";
    if (fallback.blocks()) {
      message =
          "Entities wait on node %d: most members of the Akka cluster are silent, and may run them. Restore the network. If these members are gone, restart the remaining nodes";
    } else if (fallback.runsUntil() > now) {
      message =
          "Entities continue on node %d without a controller quorum, because it reaches most members. Fail-over is now as slow and as safe as Akka's own. Start the missing voters";
    }
    if (!message.isEmpty() && !message.equals(reportedFallback)) {
      out.add(new Report(true, message.formatted(brokerId)));
    }
    reportedFallback = message;
  }

  private void downWithoutQuorum(OtherMember member, List<FailoverEffect> out) {
    if (downed.add(member.uid())) {
      String message =
          "Node %d removes %s, which is unreachable. There is no controller quorum, so the majority of members decides";
      out.add(new Report(true, message.formatted(brokerId, member.address())));
      out.add(new Down(member));
    }
  }

  private void judge(OtherMember member, long now, List<FailoverEffect> out) {
    if (isFenced(member, now)) {
      Broker broker = brokers.get(member.uid());
      boolean silent = broker != null && broker.expired();
      down(member, silent ? "it was silent for its whole session" : "its process has ended", out);
    } else if (member.reachable()) {
      unreachableSince.remove(member.uid());
    } else {
      long since = unreachableSince.computeIfAbsent(member.uid(), it -> now);
      if (now - since >= UNREACHABLE_NANOS && lease.isValid(now)) {
        unreachableForLong(member, out);
      }
    }
  }

  private void down(OtherMember member, String reason, List<FailoverEffect> out) {
    if (downed.add(member.uid())) {
      String message = "The controller quorum has fenced %s: %s. Its entities move to other nodes";
      Broker broker = brokers.get(member.uid());
      if (broker == null || !broker.shuttingDown()) {
        out.add(new Report(true, message.formatted(member.address(), reason)));
      }
      out.add(new Down(member));
    }
  }

  /**
   * The quorum reaches both, but they do not reach each other: until one goes, no member can come
   * or leave. Each of the two sees the other as unreachable, so one of them goes.
   */
  private void unreachableForLong(OtherMember member, List<FailoverEffect> out) {
    Broker broker = brokers.get(member.uid());
    if (broker == null || broker.fenced()) {
      down(member, "it is unreachable, and never was in service", out);
    } else if (address.compareTo(member.address()) > 0) {
      out.addAll(end("it has not reached " + member.address() + " for 20 s, which is in service"));
    }
  }

  private void reportPause(long now, List<FailoverEffect> out) {
    if (lease.isValid(now)) {
      if (!ran || pauseReported) {
        String message = "Entities run on node %d: the controller quorum has confirmed its session";
        out.add(new Report(false, message.formatted(brokerId)));
      }
      ran = true;
      pauseReported = false;
      pausedSince = now;
    } else if (!pauseReported && now - pausedSince >= (ran ? PAUSE_NANOS : START_NANOS)) {
      pauseReported = true;
      String message =
          "Entities wait on node %d: no controller quorum confirms its session. They go on when most"
              + " voters run and are reached from here";
      out.add(new Report(true, message.formatted(brokerId)));
    }
  }

  static long uidOf(UUID incarnation) {
    return incarnation.getLeastSignificantBits();
  }
}
