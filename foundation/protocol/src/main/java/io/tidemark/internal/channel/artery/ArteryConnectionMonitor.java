package io.tidemark.internal.channel.artery;

import akka.actor.Address;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster$;
import akka.io.Dns;
import akka.io.dns.AAAARecord;
import akka.io.dns.ARecord;
import akka.io.dns.DnsProtocol;
import akka.io.dns.ResourceRecord;
import akka.pattern.Patterns;
import akka.remote.RemoteActorRefProvider;
import akka.remote.UniqueAddress;
import akka.remote.artery.ArteryTransport;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.text.EscapingLogger;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The actor that inspects Artery's outgoing connections twice a second, and closes those that
 * {@link StaleConnectionDetector} finds stale. Without it, a node would keep sending its responses
 * to a vanished host instead of that host's replacement.
 *
 * <p>It resolves names through Akka's resolver, as Artery does. A connection is therefore closed
 * for its IP address only if reconnecting leads to another address.
 */
public final class ArteryConnectionMonitor {

  private static final Logger LOG = EscapingLogger.of(ArteryConnectionMonitor.class);
  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(10);

  private sealed interface Command {}

  private record Inspect() implements Command {}

  /**
   * The result of a DNS lookup of a peer's host name.
   *
   * @param openConnections the IP address of each connection that was open before the lookup began
   * @param ipAddresses empty if the lookup has failed
   */
  private record Resolved(
      Address peer, Map<OutgoingConnection, String> openConnections, Set<String> ipAddresses)
      implements Command {}

  /** Spawns the actor only once in each actor system. */
  private static final ExtensionId<Extension> ID =
      ExtensionIds.typed(ArteryConnectionMonitor::createExtension);

  private static Extension createExtension(ActorSystem<?> system) {
    if (toClassic(system).provider() instanceof RemoteActorRefProvider provider
        && provider.transport() instanceof ArteryTransport artery
        && system.settings().config().getString("akka.remote.artery.transport").endsWith("tcp")) {
      system.systemActorOf(
          ActorFailurePolicy.KEEP_RESTARTING.supervise(create(artery)),
          "tidemark-artery-monitor",
          DispatcherSelector.fromConfig("tidemark.dispatcher"));
    }
    return new Extension() {};
  }

  private final ActorContext<Command> context;
  private final ExtendedActorSystem system;
  private final ArteryTransport artery;
  private final Map<Address, StaleConnectionDetector<OutgoingConnection>> detectors =
      new HashMap<>();
  private final Set<Address> peersBeingResolved = new HashSet<>();

  private ArteryConnectionMonitor(ActorContext<Command> context, ArteryTransport artery) {
    this.context = context;
    this.system = toClassic(context.getSystem());
    this.artery = artery;
  }

  /** Starts the monitor, unless it runs already or the actor system does not use Artery's TCP. */
  public static void start(ActorSystem<?> system) {
    ID.apply(system);
  }

  private static ExtendedActorSystem toClassic(ActorSystem<?> system) {
    return (ExtendedActorSystem) system.classicSystem();
  }

  private static Behavior<Command> create(ArteryTransport artery) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  timers.startTimerWithFixedDelay(new Inspect(), INTERVAL);
                  ArteryConnectionMonitor monitor = new ArteryConnectionMonitor(context, artery);
                  return Behaviors.receive(Command.class)
                      .onMessage(Inspect.class, tick -> monitor.inspectAll())
                      .onMessage(Resolved.class, monitor::onResolved)
                      .build();
                }));
  }

  private Behavior<Command> inspectAll() {
    Map<InetSocketAddress, Map<OutgoingConnection, String>> byTarget = new HashMap<>();
    for (OutgoingConnection connection : OutgoingConnection.listAll(system)) {
      byTarget
          .computeIfAbsent(connection.target(), target -> new HashMap<>())
          .put(connection, connection.ipAddress());
    }
    Set<Address> peers = CollectionConverters.asJava(artery.remoteAddresses());
    detectors.keySet().retainAll(peers);
    for (Address peer : peers) {
      InetSocketAddress target =
          InetSocketAddress.createUnresolved(hostOf(peer), peer.getPort().orElseThrow());
      if (byTarget.containsKey(target)) {
        inspect(peer, byTarget.get(target));
      } else {
        detectors.remove(peer);
      }
    }
    return Behaviors.same();
  }

  /**
   * Closes the connections to a peer whose process has been replaced. If the peer may have moved to
   * another IP address instead, starts a DNS lookup.
   *
   * @param openConnections the IP address of each connection to the peer
   */
  private void inspect(Address peer, Map<OutgoingConnection, String> openConnections) {
    Option<UniqueAddress> process =
        artery.association(peer).associationState().uniqueRemoteAddress();
    long uid = process.isEmpty() ? StaleConnectionDetector.UNKNOWN_PROCESS : process.get().uid();
    boolean isReachable =
        system.hasExtension(Cluster$.MODULE$)
            && ReachableMembers.contains(context.getSystem(), peer);
    StaleConnectionDetector<OutgoingConnection> detector =
        detectors.computeIfAbsent(peer, it -> new StaleConnectionDetector<>());
    long now = System.nanoTime();
    List<OutgoingConnection> stale =
        detector.findConnectionsToReplacedProcess(uid, isReachable, openConnections.keySet(), now);
    detector.recordAddresses(isReachable, Set.copyOf(openConnections.values()), now);
    if (!stale.isEmpty()) {
      closeStale(peer, stale, "a new process has started at that address");
    } else if (StaleConnectionDetector.needsLookup(isReachable, openConnections)
        && peersBeingResolved.add(peer)) {
      context.pipeToSelf(
          ForeignStages.detachInline(
              Patterns.ask(
                  Dns.get(system).manager(), DnsProtocol.resolve(hostOf(peer)), LOOKUP_TIMEOUT)),
          (response, failure) -> new Resolved(peer, openConnections, ipAddressesIn(response)));
    }
  }

  /** Closes the connections to IP addresses that the peer's host name no longer has. */
  private Behavior<Command> onResolved(Resolved lookup) {
    peersBeingResolved.remove(lookup.peer());
    // Without a detector, all connections to the peer have closed during the lookup.
    StaleConnectionDetector<OutgoingConnection> detector = detectors.get(lookup.peer());
    if (detector != null) {
      closeStale(
          lookup.peer(),
          detector.findConnectionsToFormerAddresses(lookup.openConnections(), lookup.ipAddresses()),
          "its host name now resolves to " + lookup.ipAddresses());
    }
    return Behaviors.same();
  }

  /** Returns the IP addresses in a DNS response, or an empty set if the lookup has failed. */
  private static Set<String> ipAddressesIn(@Nullable Object response) {
    Set<String> addresses = new HashSet<>();
    if (response instanceof DnsProtocol.Resolved resolved) {
      for (ResourceRecord record : resolved.getRecords()) {
        if (record instanceof ARecord v4) {
          addresses.add(v4.ip().getHostAddress());
        } else if (record instanceof AAAARecord v6) {
          addresses.add(v6.ip().getHostAddress());
        }
      }
    }
    return addresses;
  }

  private static void closeStale(Address peer, List<OutgoingConnection> stale, String reason) {
    if (stale.stream().anyMatch(it -> it.socket().isConnected())) {
      LOG.info("Reconnecting to {}, because {}", peer, reason);
    }
    stale.forEach(OutgoingConnection::abort);
  }

  private static String hostOf(Address peer) {
    return peer.getHost().orElseThrow();
  }
}
