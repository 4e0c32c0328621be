package io.tidemark.internal.security;

import static io.tidemark.testkit.NumberedRecords.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.ConfigFactory;
import io.tidemark.bench.security.CertificateAuthority;
import io.tidemark.bench.security.CertificateAuthority.Issued;
import io.tidemark.bench.security.CertificateAuthority.KeyFormat;
import io.tidemark.client.TopicDescription;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.ProtocolVersions;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.Polling;
import io.tidemark.testkit.NumberedRecords;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes with the four lines of docs/security.md, and the rotation that it describes. */
@Tag("long")
@Tag("operations")
class CertificateRotationTest {
  private static final long REJECTED = -1;

  @TempDir private Path dir;

  @Test
  void the_certificate_authority_is_replaced_under_load_without_a_failed_request()
      throws Exception {
    CertificateAuthority oldCa = new CertificateAuthority();
    CertificateAuthority newCa =
        new CertificateAuthority(new CertificateAuthority(), Duration.ofDays(1));
    Issued oldNode = oldCa.issue("CN=node", "127.0.0.1", KeyFormat.RSA_PKCS1);
    Issued newNode = newCa.issue("CN=node", "127.0.0.1", KeyFormat.EC_SEC1);
    Issued oldAdmin = oldCa.issue("CN=admin", "127.0.0.2", KeyFormat.RSA_PKCS8);
    Issued newAdmin = newCa.issue("CN=admin", "127.0.0.2", KeyFormat.EC_PKCS8);
    Path nodeKeys = dir.resolve("node");
    Path adminKeys = dir.resolve("admin");
    oldNode.install(nodeKeys, oldCa);
    oldAdmin.install(adminKeys, oldCa, newCa);
    SSLContext oldPeer = contextOf(oldNode, oldCa, newCa);
    SSLContext newPeer = contextOf(newNode, oldCa, newCa);

    try (ForkedCluster cluster =
        new ForkedCluster(options())
            .withManagementPorts()
            .start(ConfigFactory.parseMap(CertificateAuthority.settingsFor(adminKeys)))) {
      NodeProcesses nodes = cluster.nodes();
      TopicDescription before = cluster.createTopic("orders", 3);
      NumberedRecords records =
          new NumberedRecords(cluster.system(), cluster.client(), "orders", 3);
      await(records.write(30));
      CompletableFuture<Void> rotated = new CompletableFuture<>();
      CompletableFuture<Void> load =
          CompletableFuture.runAsync(
              () -> {
                while (!rotated.isDone()) {
                  await(records.write(30));
                }
              });

      try {
        oldNode.install(nodeKeys, oldCa, newCa);
        awaitOnAllPorts(nodes, newPeer, oldNode.serial());

        newNode.install(nodeKeys, oldCa, newCa);
        newAdmin.install(adminKeys, oldCa, newCa);
        awaitOnAllPorts(nodes, oldPeer, newNode.serial());

        newNode.install(nodeKeys, newCa);
        newAdmin.install(adminKeys, newCa);
        // This peer has sessions from the previous step, which it must not be able to resume.
        awaitOnAllPorts(nodes, oldPeer, REJECTED);
        awaitOnAllPorts(nodes, newPeer, newNode.serial());
      } finally {
        rotated.complete(null);
      }

      await(load);
      assertEquals(
          before.partitions(), await(cluster.client().describeTopic("orders")).partitions());
      // With a restart, all connections of one node are opened again, with the new certificates.
      int restarted = before.controllerId() % 3 + 1;
      nodes.kill(restarted);
      await(records.write(30));
      nodes.start(restarted);
      cluster.awaitInSync("orders");
      records.assertAllStoredInOrder();
      Polling.untilContains(
          () -> metricsOf(nodes, 1),
          "tidemark_certificate_expiry_seconds{certificate=\"authority\",port=\"node\"} 8");
      assertArteryCloses(CertificateAuthority.contextFor(adminKeys), nodes.arteryPortOf(1));
    }
  }

  private static String metricsOf(NodeProcesses nodes, int id) throws IOException {
    try (InputStream in =
        URI.create("http://" + nodes.httpAddressOf(id) + "/metrics").toURL().openStream()) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  private SSLContext contextOf(Issued keys, CertificateAuthority... trusted) throws IOException {
    keys.install(dir.resolve("peer"), trusted);
    return CertificateAuthority.contextFor(dir.resolve("peer"));
  }

  private List<String> options() throws IOException {
    String lines = ProjectTree.read("docs/security.md").split("```(hocon)?")[1].strip();
    assertEquals(4, lines.lines().count());
    String all =
        lines
                .replace("/etc/shop/tls", dir.resolve("node").toString())
                .replaceAll(" = \\[\"(.*)\"]", ".0 = \"$1\"")
            + """

        tidemark.controller.leader-balance-interval = 1h
        """;
    // From a file, where a plain include would silently find nothing.
    return ConfigFactory.parseFile(Files.writeString(dir.resolve("node.conf"), all).toFile())
        .entrySet()
        .stream()
        .map(it -> "-D" + it.getKey().replace("\"", "") + "=" + it.getValue().unwrapped())
        .toList();
  }

  /** Waits until all ports admit the peer and present this certificate, or until all reject it. */
  private static void awaitOnAllPorts(NodeProcesses nodes, SSLContext peer, long serial) {
    ConditionFactory polling = Polling.await("the result " + serial, Duration.ofSeconds(60));
    for (int id = 1; id <= 3; id++) {
      int artery = nodes.arteryPortOf(id);
      polling.until(() -> handshake(peer, artery, null), it -> it == serial);
      for (PortKind kind : PortKind.values()) {
        int port = nodes.portOf(id, kind);
        polling.until(() -> handshake(peer, port, kind), it -> it == serial);
      }
    }
  }

  /** Returns the serial number of the port's certificate if the port admits the peer. */
  private static long handshake(SSLContext peer, int port, PortKind kind) {
    try (SSLSocket socket = (SSLSocket) peer.getSocketFactory().createSocket("127.0.0.1", port)) {
      socket.setSoTimeout(60_000);
      socket.startHandshake();
      if (kind != null) {
        // In TLS 1.3, the caller finishes before the port has checked the caller's certificate. So
        // we ask for an unknown version of the protocol, which the port answers with its own.
        var unknown = new ProtocolVersions(255, 255);
        var hello =
            new FrameFormat.Hello(
                kind == PortKind.CLIENT ? "client" : "records",
                /* from= */ "",
                /* to= */ "",
                /* nonce= */ "",
                unknown,
                /* identity= */ null);
        Channels.newChannel(socket.getOutputStream()).write(FrameFormat.encodeHello(hello).head());
        new DataInputStream(socket.getInputStream()).readByte();
      }
      var certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];
      return certificate.getSerialNumber().longValue();
    } catch (IOException e) {
      return REJECTED;
    }
  }

  /** A client that got in there would be above all ACLs. */
  private static void assertArteryCloses(SSLContext client, int port) throws IOException {
    try (Socket socket = client.getSocketFactory().createSocket("127.0.0.1", port)) {
      socket.setSoTimeout(60_000);
      IOException end =
          assertThrows(
              IOException.class, () -> new DataInputStream(socket.getInputStream()).readByte());
      assertFalse(end instanceof SocketTimeoutException, "Artery accepts a client's certificate");
    }
  }
}
