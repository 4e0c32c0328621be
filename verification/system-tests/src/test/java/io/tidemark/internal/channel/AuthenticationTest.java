package io.tidemark.internal.channel;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.ActorSystem;
import akka.actor.ExtendedActorSystem;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.remote.artery.tcp.SSLEngineProvider;
import com.typesafe.config.ConfigFactory;
import io.tidemark.bench.security.CertificateAuthority;
import io.tidemark.internal.channel.handshake.ClientHandshake;
import io.tidemark.internal.channel.handshake.ConnectionKind;
import io.tidemark.internal.channel.handshake.ConnectionTarget;
import io.tidemark.internal.channel.handshake.HandshakeCredentials;
import io.tidemark.internal.channel.handshake.MutualTls;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.channel.handshake.ServerHandshake;
import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.PortListener;
import io.tidemark.internal.channel.socket.ProtocolVersions;
import io.tidemark.internal.channel.socket.SelectorLoop;
import io.tidemark.internal.security.ConnectionLimits;
import io.tidemark.internal.security.SecuritySettings;
import io.tidemark.internal.tls.PemSslEngineProvider;
import io.tidemark.internal.wire.ClientClusterCheck;
import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import scala.Option;

/** Greetings between the two ends of real sockets. It is here for the certificate authority. */
@Timeout(120)
@Tag("long")
class AuthenticationTest {
  private static final String NODE = "akka://a@127.0.0.1:1";
  private static final String SECRET =
      "secret = of-the-nodes-0123456789, users = [\"alice:of-alice-0123456789\"]";
  private static final List<ActorTestKit> KITS = new ArrayList<>();

  private static SelectorLoop loop;
  private static HandshakeCredentials node;
  private static HandshakeCredentials client;
  private static HandshakeCredentials foreign;
  private static HandshakeCredentials frontEnd;
  private static HandshakeCredentials verifyingHosts;

  private final BlockingQueue<ByteBuffer> echoes = new LinkedBlockingQueue<>();
  private FramedConnection connection;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    loop = new SelectorLoop(Thread::new, "test", false);
    CertificateAuthority authority = new CertificateAuthority();
    authority.issue(dir.resolve("node"), "CN=node", "127.0.0.1");
    authority.issue(dir.resolve("client"), "CN=alice", "127.0.0.2");
    new CertificateAuthority().issue(dir.resolve("foreign"), "CN=node", "127.0.0.1");
    node = certified(dir.resolve("node"));
    client = certified(dir.resolve("client"));
    authority.issue(dir.resolve("front-end"), "CN=node", "*.shop.test");
    frontEnd = certified(dir.resolve("front-end"));
    verifyingHosts = certified(dir.resolve("node"), HostVerifyingProvider.class);
    foreign = certified(dir.resolve("foreign"));
  }

  /** Verifies host names in the way of Akka's {@code hostname-verification = on}. */
  public record HostVerifyingProvider(SSLEngineProvider keys) implements SSLEngineProvider {
    public HostVerifyingProvider(ActorSystem system) {
      this(new PemSslEngineProvider(system));
    }

    @Override
    public SSLEngine createClientSSLEngine(String host, int port) {
      SSLEngine engine = keys.createClientSSLEngine(host, port);
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      engine.setSSLParameters(parameters);
      return engine;
    }

    @Override
    public SSLEngine createServerSSLEngine(String host, int port) {
      return keys.createServerSSLEngine(host, port);
    }

    @Override
    public Option<Throwable> verifyClientSession(String host, SSLSession session) {
      return Option.empty();
    }

    @Override
    public Option<Throwable> verifyServerSession(String host, SSLSession session) {
      return Option.empty();
    }
  }

  private static HandshakeCredentials certified(Path keys) {
    return certified(keys, PemSslEngineProvider.class);
  }

  private static HandshakeCredentials certified(Path keys, Class<?> provider) {
    Map<String, String> settings = new HashMap<>(CertificateAuthority.settingsFor(keys));
    settings.put("akka.remote.artery.ssl.ssl-engine-provider", provider.getName());
    ActorTestKit kit = ActorTestKit.create(ConfigFactory.parseMap(settings));
    KITS.add(kit);
    return credentials(
        NODE,
        SecuritySettings.from(kit.system().settings().config()),
        new MutualTls((ExtendedActorSystem) kit.system().classicSystem()));
  }

  private static HandshakeCredentials with(String settings) {
    return credentials(
        NODE,
        SecuritySettings.from(
            ConfigFactory.load(ConfigFactory.parseString(settings).atPath("tidemark.security"))),
        null);
  }

  private static HandshakeCredentials claiming(String host, HandshakeCredentials own) {
    return credentials("akka://a@" + host + ":1", own.settings(), own.certificates());
  }

  private static HandshakeCredentials credentials(
      String self, SecuritySettings settings, MutualTls certificates) {
    return new HandshakeCredentials(
        self,
        settings,
        certificates,
        ProtocolVersions.CURRENT,
        new ClientClusterCheck().newConnectionCheck(() -> true));
  }

  @AfterAll
  static void stop() {
    loop.close();
    KITS.forEach(ActorTestKit::shutdownTestKit);
  }

  /**
   * Returns the caller's name as the listener sees it, or the reason for which one side has closed.
   */
  private String greet(HandshakeCredentials from, ConnectionKind port, HandshakeCredentials to)
      throws IOException {
    CompletableFuture<String> name = new CompletableFuture<>();
    CompletableFuture<String> result = new CompletableFuture<>();
    PortListener listener =
        new PortListener(
            port.toString(),
            new InetSocketAddress("127.0.0.1", 0),
            loop,
            ServerHandshake.protocol(to, port.port()),
            new ConnectionLimits.Maximum(9, 9));
    listener.startAccepting(
        (accepted, who) -> {
          accepted.open(
              loop, (kind, body) -> accepted.send(FrameFormat.of(kind, head -> {}, body)), 1 << 20);
          name.complete(who);
        });
    InetSocketAddress address = new InetSocketAddress("127.0.0.1", listener.localPort());
    connection =
        new FramedConnection(
            SocketChannel.open(),
            from.certificates() == null ? null : from.certificates().newClientSession(address),
            fault -> {});
    ClientHandshake greeting =
        new ClientHandshake(
            connection,
            from,
            new ConnectionTarget(port, address, "", to.portToken()),
            opened -> {
              opened.open(loop, (kind, body) -> echoes.add(body), 1 << 20);
              result.complete(name.join());
            });
    connection.closed().thenAccept(reason -> result.complete("closed: " + reason));
    connection.registerWith(loop);
    loop.schedule(0, () -> connection.startHandshake(greeting, address));
    // On a busy machine, the first handshake of a JVM can take longer than a greeting may.
    return await(result).contains("no greeting within") ? greet(from, port, to) : result.join();
  }

  private void assertRejected(
      HandshakeCredentials from, ConnectionKind port, HandshakeCredentials to) throws IOException {
    String result = greet(from, port, to);
    assertTrue(result.startsWith("closed: "), result);
  }

  @Test
  void the_node_secret_and_user_passwords_authenticate_only_their_owners_on_their_own_ports()
      throws IOException {
    assertEquals(NODE, greet(with(SECRET), ConnectionKind.RECORDS, with(SECRET)));
    assertEquals(
        "alice",
        greet(with("login = \"alice:of-alice-0123456789\""), ConnectionKind.CLIENT, with(SECRET)));
    assertRejected(
        with("login = \"bob:of-alice-0123456789\""), ConnectionKind.CLIENT, with(SECRET));
    assertRejected(
        with("login = \"alice:of-the-nodes-0123456789\""), ConnectionKind.CLIENT, with(SECRET));
    assertRejected(with("secret = of-alice-0123456789"), ConnectionKind.RECORDS, with(SECRET));
    assertRejected(with(""), ConnectionKind.CONTROL, with(SECRET));
  }

  @Test
  void a_slow_tls_handshake_is_closed_after_9_s_instead_of_3_s_while_it_makes_progress()
      throws Exception {
    PortListener listener =
        new PortListener(
            "data",
            new InetSocketAddress("127.0.0.1", 0),
            loop,
            ServerHandshake.protocol(node, PortKind.DATA),
            new ConnectionLimits.Maximum(9, 9));
    listener.startAccepting((accepted, who) -> accepted.close("nobody authenticates in this test"));
    byte[] headerOfA16KiBHandshakeRecord = {22, 3, 3, 64, 0};
    long connectedAt = System.nanoTime();

    try (Socket slowPeer = new Socket("127.0.0.1", listener.localPort())) {
      OutputStream output = slowPeer.getOutputStream();
      output.write(headerOfA16KiBHandshakeRecord);
      assertThrows(
          IOException.class,
          () -> {
            while (true) {
              output.write(0);
              // The pause makes this peer slow. The loop ends when the connection is closed.
              Thread.sleep(100);
            }
          });
    }

    assertThat(Duration.ofNanos(System.nanoTime() - connectedAt))
        .isGreaterThanOrEqualTo(Duration.ofSeconds(9));
  }

  private static HandshakeCredentials speaking(int lowest, int highest, HandshakeCredentials own) {
    return new HandshakeCredentials(
        NODE,
        own.settings(),
        own.certificates(),
        new ProtocolVersions(lowest, highest),
        own.identity());
  }

  @Test
  void peers_negotiate_the_highest_common_protocol_version() throws IOException {
    for (HandshakeCredentials own : List.of(with(""), with(SECRET), node)) {
      assertEquals(NODE, greet(speaking(1, 3, own), ConnectionKind.RECORDS, speaking(2, 5, own)));
      assertEquals(3, connection.protocolVersion());
      assertEquals(NODE, greet(speaking(2, 7, own), ConnectionKind.RECORDS, speaking(1, 4, own)));
      assertEquals(4, connection.protocolVersion());
    }
  }

  @Test
  void a_handshake_without_a_common_protocol_version_fails_and_says_which_side_to_upgrade()
      throws IOException {
    HandshakeCredentials older = speaking(1, 2, with(""));
    HandshakeCredentials newer = speaking(3, 4, with(""));

    assertEquals(
        "closed: the other side speaks versions 3 to 4 of the protocol, and this side versions 1 to 2; upgrade Tidemark on this side",
        greet(older, ConnectionKind.CLIENT, newer));
    assertThat(greet(newer, ConnectionKind.CLIENT, older))
        .endsWith("upgrade Tidemark on the other side");
  }

  @Test
  void the_handshake_fails_if_the_server_lacks_the_secret_or_a_valid_certificate()
      throws IOException {
    assertRejected(with(SECRET), ConnectionKind.RECORDS, with(""));
    assertRejected(client, ConnectionKind.CLIENT, client);
    assertRejected(client, ConnectionKind.CLIENT, foreign);
  }

  @Test
  void without_authentication_a_client_is_anonymous() throws IOException {
    assertEquals("ANONYMOUS", greet(with(""), ConnectionKind.CLIENT, with("")));
  }

  @Test
  void the_port_for_nodes_accepts_only_trusted_node_certificates() throws IOException {
    assertEquals(NODE, greet(node, ConnectionKind.CONTROL, node));
    assertEquals("CN=alice", greet(client, ConnectionKind.CLIENT, node));
    assertRejected(claiming("127.0.0.2", client), ConnectionKind.RECORDS, node);
    assertRejected(client, ConnectionKind.CONTROL, node);
    assertRejected(node, ConnectionKind.RECORDS, client);
    assertRejected(foreign, ConnectionKind.RECORDS, node);
    assertRejected(with(""), ConnectionKind.RECORDS, node);
  }

  @Test
  void a_certificate_that_does_not_match_the_nodes_address_is_accepted_by_nodes_but_not_by_clients()
      throws IOException {
    for (ConnectionKind port : List.of(ConnectionKind.RECORDS, ConnectionKind.CONTROL)) {
      assertEquals(NODE, greet(frontEnd, port, node));
      assertEquals(NODE, greet(node, port, frontEnd));
    }
    assertRejected(client, ConnectionKind.CLIENT, frontEnd);
  }

  @Test
  void node_certificates_must_match_their_hosts_if_artery_verifies_host_names() throws IOException {
    assertEquals(NODE, greet(verifyingHosts, ConnectionKind.RECORDS, verifyingHosts));
    assertRejected(verifyingHosts, ConnectionKind.RECORDS, frontEnd);
    assertRejected(frontEnd, ConnectionKind.RECORDS, verifyingHosts);
  }

  @Test
  void a_certificate_wildcard_matches_one_dns_label_and_never_an_ip_address() throws IOException {
    assertTrue(MutualTls.matchesHost(2, "*.shop.test", "A.shop.test"));
    assertFalse(MutualTls.matchesHost(2, "*.shop.test", "a.b.shop.test"));
    assertFalse(MutualTls.matchesHost(2, "*.0.0.1", "10.0.0.1"));
    assertTrue(MutualTls.matchesHost(7, "0:0:0:0:0:0:0:1", "[::1]"));
  }

  @Test
  void frames_arrive_intact_and_in_order_during_tls_key_updates() throws Exception {
    long seed = Seeds.ofThisRun();
    Random random = new Random(seed);
    greet(node, ConnectionKind.RECORDS, node);
    List<ByteBuffer> sent = new ArrayList<>();

    for (int i = 0; i < 100; i++) {
      byte[] bytes = new byte[random.nextInt(i % 10 == 0 ? 600_000 : 100)];
      random.nextBytes(bytes);
      sent.add(ByteBuffer.wrap(bytes));
      connection.send(FrameFormat.of((byte) 'x', bytes));
      if (i % 7 == 0) {
        connection.tls().beginHandshake();
      }
    }

    assertEquals("TLSv1.3", connection.tls().session().getProtocol());
    for (ByteBuffer each : sent) {
      assertEquals(
          each,
          echoes.poll(60, TimeUnit.SECONDS),
          () -> "seed " + seed + ": " + connection.closed().toCompletableFuture().getNow("open"));
    }
  }
}
