package io.tidemark.internal.channel.artery;

import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.ActorIdentity;
import akka.actor.ActorRef;
import akka.actor.Address;
import akka.actor.ExtendedActorSystem;
import akka.actor.Identify;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.Cluster;
import akka.io.Dns;
import akka.io.SimpleDnsCache;
import akka.io.dns.ARecord;
import akka.io.dns.CachePolicy;
import akka.io.dns.DnsProtocol;
import akka.io.dns.ResourceRecord;
import akka.remote.RemoteActorRefProvider;
import akka.remote.artery.ArteryTransport;
import com.typesafe.config.ConfigFactory;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import scala.Tuple2;
import scala.collection.immutable.List$;
import scala.jdk.javaapi.CollectionConverters;

/** Each peer runs behind a proxy, which can fall silent without closing its connections. */
@Tag("long")
class ArteryConnectionMonitorTest {
  private static final String NAME = "peer.test";
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Closeable> sockets = new CopyOnWriteArrayList<>();
  private final List<ActorTestKit> systems = new ArrayList<>();
  private final ActorTestKit node = start("canonical { hostname = 127.0.0.1, port = 0 }");
  private final TestProbe<Object> probe = node.createTestProbe();

  @AfterEach
  void stop() throws IOException {
    // Close the proxies first, because Artery's shutdown can wait for the other side to close.
    for (Closeable socket : sockets) {
      socket.close();
    }
    systems.forEach(ActorTestKit::shutdownTestKit);
    threads.shutdownNow();
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs a second loopback address")
  void a_silent_peer_is_reached_again_when_its_name_gets_a_new_ip_address() throws IOException {
    ArteryConnectionMonitor.start(node.system());
    Host first = new Host("127.0.0.1", 0);
    resolveTo("127.0.0.1");
    Address peer = first.startPeer().system().address();
    awaitResponseOf(peer);

    first.vanish();
    new Host("127.0.0.2", first.port()).startPeer();
    resolveTo("127.0.0.2");

    awaitResponseOf(peer);
  }

  @Test
  void a_new_process_at_the_ip_address_of_a_vanished_member_gets_responses() throws IOException {
    ArteryConnectionMonitor.start(node.system());
    Host host = new Host("127.0.0.1", 0);
    resolveTo("127.0.0.1");
    ActorTestKit member = host.startPeer();
    Cluster cluster = Cluster.get(node.system());
    cluster.join(cluster.selfAddress());
    await(() -> cluster.state().members().size() == 1);
    Cluster.get(member.system()).join(cluster.selfAddress());
    await(() -> cluster.failureDetector().isMonitoring(member.system().address()));
    // The monitor needs one inspection while the member is reachable, and the connections must then
    // reach their minimum age. Akka's failure detector takes longer than both.
    host.vanish();
    await(() -> !cluster.failureDetector().isAvailable(member.system().address()));
    member.shutdownTestKit();

    ActorTestKit replacement = host.startPeer();

    TestProbe<Object> responses = replacement.createTestProbe();
    await(() -> hasResponse(replacement, cluster.selfAddress(), responses));
  }

  private void awaitResponseOf(Address peer) {
    TestProbe<Object> responses = node.createTestProbe();
    await(() -> hasResponse(node, peer, responses));
  }

  private static boolean hasResponse(ActorTestKit from, Address to, TestProbe<Object> responses) {
    ActorRef replyTo = Adapter.toClassic(responses.ref());
    from.system().classicSystem().actorSelection(to + "/user").tell(new Identify(1), replyTo);
    return responses.receiveMessage(Duration.ofMillis(200)) instanceof ActorIdentity;
  }

  private void await(BooleanSupplier condition) {
    probe.awaitAssert(
        LIMIT,
        () -> {
          assertTrue(condition.getAsBoolean());
          return null;
        });
  }

  /** Puts the peer's name into the cache of the node's resolver, so that no DNS server is asked. */
  private void resolveTo(String ipAddress) throws IOException {
    CachePolicy.Ttl ttl = CachePolicy.Ttl$.MODULE$.fromPositive(Duration.ofHours(1));
    List<ResourceRecord> records =
        List.of(new ARecord(NAME, ttl, InetAddress.getByName(ipAddress)));
    SimpleDnsCache cache = (SimpleDnsCache) Dns.get(node.system().classicSystem()).cache();
    cache.put(
        new Tuple2<>(NAME, DnsProtocol.ipRequestType()),
        new DnsProtocol.Resolved(
            NAME, CollectionConverters.asScala(records).toList(), List$.MODULE$.empty()),
        ttl);
  }

  private ActorTestKit start(String arterySettings) {
    String settings =
        """
        akka.actor.provider = cluster
        akka.actor.testkit.typed.system-shutdown-default = 60 s
        akka.cluster.jmx.enabled = off
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka.remote.artery { bind.bind-timeout = 60 s, %s }
        """
            .formatted(arterySettings);
    ActorTestKit system =
        ActorTestKit.create(
            "nodes",
            ConfigFactory.parseString(settings).withFallback(ConfigFactory.defaultReference()));
    systems.add(system);
    return system;
  }

  /** Forwards a port to the peer that was last started on this host. */
  private final class Host {
    private final ServerSocket server;

    /** The port that the peer is bound to, or 0 while the host is silent. */
    private volatile int peerPort;

    Host(String ipAddress, int port) throws IOException {
      server = new ServerSocket(port, 50, InetAddress.getByName(ipAddress));
      sockets.add(server);
      threads.submit((Callable<Void>) this::acceptAll);
    }

    int port() {
      return server.getLocalPort();
    }

    ActorTestKit startPeer() {
      ActorTestKit peer =
          start(
              "canonical { hostname = %s, port = %s }, bind { hostname = 127.0.0.1, port = 0 }"
                  .formatted(NAME, port()));
      var provider =
          (RemoteActorRefProvider) ((ExtendedActorSystem) peer.system().classicSystem()).provider();
      var artery = (ArteryTransport) provider.transport();
      peerPort = artery.bindAddress().address().getPort().orElseThrow();
      return peer;
    }

    void vanish() {
      peerPort = 0;
    }

    private Void acceptAll() throws IOException {
      while (true) {
        Socket caller = server.accept();
        sockets.add(caller);
        int target = peerPort;
        threads.submit(() -> forward(caller, target));
      }
    }

    private Void forward(Socket caller, int target) throws IOException {
      if (target == 0) {
        caller.close();
        return null;
      }
      Socket peer = new Socket("127.0.0.1", target);
      sockets.add(peer);
      byte[] buffer = new byte[8192];
      int length = caller.getInputStream().read(buffer);
      while (length > 0 && peerPort == target) {
        peer.getOutputStream().write(buffer, 0, length);
        length = caller.getInputStream().read(buffer);
      }
      if (length < 0) {
        // The cleanup misses a connection that opens at the same time. Artery's shutdown closes
        // only its own half of that connection, and would wait for ours forever.
        caller.close();
      }
      return null;
    }
  }
}
