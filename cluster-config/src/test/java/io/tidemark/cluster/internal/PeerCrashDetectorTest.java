package io.tidemark.cluster.internal;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.channel.PeerConnections;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PeerCrashDetectorTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private record Crash(int broker, UUID incarnation) {}

  private final BlockingQueue<Crash> crashes = new LinkedBlockingQueue<>();
  private final List<ActorTestKit> systems = new ArrayList<>();
  private final List<Integer> ports = FreePorts.find(2);
  private final UUID incarnation = UUID.randomUUID();
  private final String address = "127.0.0.1:" + ports.get(0);
  private final int port = ports.get(1);
  private final PeerConnections connections = PeerConnections.get(startSystem(0, 0).system());
  private final PeerCrashDetector detector =
      new PeerCrashDetector(connections, (broker, id) -> crashes.add(new Crash(broker, id)));

  private ActorTestKit startSystem(int arteryPort, int dataPort) {
    String settings =
        """
        akka.actor.provider = remote
        akka.remote.artery.canonical { hostname = "127.0.0.1", port = %s }
        akka.remote.artery.advanced.shutdown-flush-timeout = 10 ms
        tidemark.ports.data = %s
        """;
    systems.add(
        ActorTestKit.create(
            "nodes", ConfigFactory.parseString(settings.formatted(arteryPort, dataPort))));
    return systems.getLast();
  }

  private ActorTestKit startPeer() {
    ActorTestKit peer = startSystem(ports.get(0), port);
    PeerConnections.get(peer.system()).listen(request -> {});
    return peer;
  }

  private ServerSocket listen() throws IOException {
    return new ServerSocket(port, 10, InetAddress.getLoopbackAddress());
  }

  private void watchPeer() {
    detector.watch(Map.of(2, new PeerCrashDetector.Peer(incarnation, address, port)));
  }

  private void awaitConnection() {
    await().atMost(TIMEOUT).until(() -> connections.isConnectedTo(address));
  }

  private void assertCrashIsReported() throws InterruptedException {
    assertThat(crashes.poll(TIMEOUT.toSeconds(), SECONDS)).isEqualTo(new Crash(2, incarnation));
    assertThat(detector.deadBrokerIds()).containsExactly(2);
  }

  @AfterEach
  void stop() {
    systems.forEach(ActorTestKit::shutdownTestKit);
  }

  @Test
  void the_exit_of_a_peer_is_reported_with_its_incarnation() throws Exception {
    ActorTestKit peer = startPeer();
    watchPeer();
    awaitConnection();

    peer.shutdownTestKit();

    assertCrashIsReported();
  }

  @Test
  void a_lost_connection_to_a_running_peer_is_reopened_and_not_reported_as_a_crash()
      throws Exception {
    try (ServerSocket peer = listen()) {
      watchPeer();
      peer.accept().close();
      peer.accept().close();

      assertThat(crashes).isEmpty();
    }
  }

  @Test
  void a_peer_that_was_never_reached_counts_as_dead_but_is_not_reported_as_crashed() {
    watchPeer();

    await().atMost(TIMEOUT).until(() -> detector.deadBrokerIds().contains(2));

    assertThat(crashes).isEmpty();
  }

  @Test
  @Tag("long")
  void a_peer_that_returns_after_a_false_alarm_is_reported_again_when_it_exits() throws Exception {
    try (ServerSocket proxy = listen()) {
      watchPeer();
      proxy.accept().close();
      proxy.accept().close();
    }
    assertCrashIsReported();

    ActorTestKit peer = startPeer();
    awaitConnection();
    assertThat(detector.deadBrokerIds()).isEmpty();
    peer.shutdownTestKit();

    assertCrashIsReported();
  }
}
