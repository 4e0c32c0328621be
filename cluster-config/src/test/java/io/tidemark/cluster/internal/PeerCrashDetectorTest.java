package io.tidemark.cluster.internal;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.PeerCrashDetector.Peer;
import io.tidemark.internal.channel.ConnectionsExtension;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PeerCrashDetectorTest {
  private static final String HOST = "127.0.0.1";

  private record Crash(int broker, UUID incarnation) {}

  private final BlockingQueue<Crash> crashes = new LinkedBlockingQueue<>();
  private final ActorTestKit kit = startSystem();
  private volatile boolean nameServerHangs;
  private volatile InetSocketAddress outdatedAnswer;
  private PeerCrashDetector watcher;

  private static ActorTestKit startSystem() {
    return ActorTestKit.create(
        ConfigFactory.parseString("akka.remote.artery.bind.hostname = " + HOST));
  }

  @BeforeEach
  void start() throws IOException {
    watcher =
        new PeerCrashDetector(
            ConnectionsExtension.get(kit.system()),
            this::resolve,
            (broker, incarnation) -> crashes.add(new Crash(broker, incarnation)));
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private CompletionStage<InetSocketAddress> resolve(Peer peer) {
    if (outdatedAnswer != null) {
      return CompletableFuture.completedFuture(outdatedAnswer);
    }
    return nameServerHangs
        ? new CompletableFuture<>()
        : CompletableFuture.completedFuture(new InetSocketAddress(peer.host(), peer.port()));
  }

  @Test
  void a_hanging_dns_server_does_not_prevent_the_detection_of_a_peer_exit() throws Exception {
    UUID incarnation = UUID.randomUUID();
    ServerSocket peer = listen(0);
    Peer known = peerAt(incarnation, peer.getLocalPort());
    watcher.watch(Map.of(2, known));
    Socket link = peer.accept();
    nameServerHangs = true;
    watcher.watch(Map.of(2, known, 3, peerAt(UUID.randomUUID(), 1)));

    peer.close();
    link.close();

    assertEquals(new Crash(2, incarnation), crashes.poll(60, TimeUnit.SECONDS));
  }

  @Test
  void the_exit_of_a_peer_process_is_reported_with_its_incarnation() throws Exception {
    UUID incarnation = UUID.randomUUID();
    ServerSocket peer = listen(0);
    watcher.watch(Map.of(2, peerAt(incarnation, peer.getLocalPort())));
    Socket link = peer.accept();

    peer.close();
    link.close();

    assertEquals(new Crash(2, incarnation), crashes.poll(60, TimeUnit.SECONDS));
  }

  @Test
  void two_nodes_watch_each_other_and_the_survivor_detects_the_exit_of_the_other()
      throws Exception {
    UUID incarnation = UUID.randomUUID();
    ActorTestKit other = startSystem();
    PeerCrashDetector peer =
        new PeerCrashDetector(
            ConnectionsExtension.get(other.system()), this::resolve, (broker, id) -> {});
    peer.watch(Map.of(1, peerAt(UUID.randomUUID(), watcher.port())));
    try (ServerSocket probe = listen(0)) {
      watcher.watch(
          Map.of(
              2, peerAt(incarnation, peer.port()), 3, peerAt(incarnation, probe.getLocalPort())));
      probe.accept().close();
      probe.accept().close();
    }

    other.shutdownTestKit();

    assertEquals(new Crash(2, incarnation), awaitCrashOf(2));
  }

  @Test
  void
      the_host_name_is_resolved_again_if_another_process_accepts_connections_at_the_former_address()
          throws Exception {
    try (ServerSocket stranger = listen(0);
        ServerSocket peer = listen(0)) {
      outdatedAnswer = new InetSocketAddress(HOST, stranger.getLocalPort());
      watcher.watch(Map.of(2, peerAt(UUID.randomUUID(), peer.getLocalPort())));
      Socket wrong = stranger.accept();

      outdatedAnswer = null;
      wrong.close();

      peer.setSoTimeout(60_000);
      peer.accept().close();
    }
  }

  @Test
  void a_lost_connection_to_a_running_peer_is_reopened_and_not_reported_as_a_crash()
      throws Exception {
    try (ServerSocket peer = listen(0)) {
      watcher.watch(Map.of(2, peerAt(UUID.randomUUID(), peer.getLocalPort())));

      peer.accept().close();

      Socket again = peer.accept();
      assertTrue(again.isConnected());
      assertEquals(0, crashes.size());
    }
  }

  @Test
  void a_peer_that_starts_late_is_reported_as_crashed_only_after_it_has_connected_and_exited()
      throws Exception {
    int port = FreePorts.find(1).get(0);
    UUID incarnation = UUID.randomUUID();
    watcher.watch(Map.of(2, peerAt(incarnation, port)));

    ServerSocket late = listen(port);
    Socket link = late.accept();
    assertEquals(0, crashes.size());
    late.close();
    link.close();

    assertEquals(new Crash(2, incarnation), crashes.poll(60, TimeUnit.SECONDS));
  }

  private Crash awaitCrashOf(int broker) throws InterruptedException {
    Crash crash = crashes.poll(60, TimeUnit.SECONDS);
    while (crash != null && crash.broker() != broker) {
      crash = crashes.poll(60, TimeUnit.SECONDS);
    }
    return crash;
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 10, InetAddress.getByName(HOST));
  }

  private static Peer peerAt(UUID incarnation, int port) {
    return new Peer(incarnation, HOST, port, "");
  }

  @Test
  void a_peer_that_returns_after_a_false_alarm_is_reported_again_when_it_exits() throws Exception {
    int port = FreePorts.find(1).get(0);
    UUID incarnation = UUID.randomUUID();
    ServerSocket proxy = listen(port);
    watcher.watch(Map.of(2, peerAt(incarnation, port)));
    Socket link = proxy.accept();
    proxy.close();
    link.close();
    assertEquals(new Crash(2, incarnation), awaitCrashOf(2));

    ActorTestKit other =
        ActorTestKit.create(
            ConfigFactory.parseString(
                "akka.remote.artery.bind.hostname = %s, tidemark.ports.liveness = %s"
                    .formatted(HOST, port)));
    try {
      new PeerCrashDetector(
          ConnectionsExtension.get(other.system()), this::resolve, (broker, id) -> {});
      await().atMost(60, TimeUnit.SECONDS).until(() -> watcher.deadBrokerIds().isEmpty());
    } finally {
      other.shutdownTestKit();
    }

    assertEquals(new Crash(2, incarnation), awaitCrashOf(2));
  }
}
