package io.tidemark.internal.security;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.ConfigFactory;
import io.tidemark.bench.security.ClusterSecurity;
import io.tidemark.client.TopicDescription;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.Polling;
import io.tidemark.testkit.NumberedRecords;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes with the four lines of docs/how-to/security.md. */
@Tag("long")
@Tag("share-operations")
class CertificateRotationTest {
  @TempDir private Path dir;

  @Test
  void certificates_are_replaced_under_load_without_a_failed_request() throws Exception {
    ClusterSecurity security = new ClusterSecurity(ClusterSecurity.Mode.TLS, dir);
    try (ForkedCluster cluster =
        new ForkedCluster(options()).start(security.ofClient(ClusterSecurity.ADMIN))) {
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
        long serial = security.issueCertificates();
        awaitSerial(cluster, security.tlsOf(ClusterSecurity.NODE), serial);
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
      records.assertAllThere();
      assertArteryCloses(security.tlsOf(ClusterSecurity.ADMIN), nodes.arteryPortOf(1));
    }
  }

  private List<String> options() throws IOException {
    String lines = ProjectTree.read("docs/how-to/security.md").split("```(hocon)?")[1].strip();
    assertEquals(4, lines.lines().count());
    String all =
        lines
                .replace("/etc/shop/tls", dir.resolve("node").toString())
                .replaceAll(" = \\[\"(.*)\"]", ".0 = \"$1\"")
            + """

        akka.remote.artery.ssl.rotating-keys-engine.ssl-context-cache-ttl = 2s
        tidemark.controller.leader-balance-interval = 1h
        """;
    // From a file, where a plain include would silently find nothing.
    return ConfigFactory.parseFile(Files.writeString(dir.resolve("node.conf"), all).toFile())
        .entrySet()
        .stream()
        .map(it -> "-D" + it.getKey().replace("\"", "") + "=" + it.getValue().unwrapped())
        .toList();
  }

  private static void awaitSerial(ForkedCluster cluster, SSLContext tls, long serial) {
    List<Integer> ports = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      ports.add(cluster.nodes().arteryPortOf(id));
      for (PortKind port : PortKind.values()) {
        ports.add(cluster.nodes().portOf(id, port));
      }
    }
    Polling.await("no port with the old certificate", Duration.ofSeconds(60))
        .until(
            () -> {
              ports.removeIf(port -> serialAt(tls, port) == serial);
              return ports;
            },
            List::isEmpty);
  }

  private static long serialAt(SSLContext tls, int port) {
    try (SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket("127.0.0.1", port)) {
      socket.setSoTimeout(10_000);
      socket.getSession().invalidate();
      return ((X509Certificate) socket.getSession().getPeerCertificates()[0])
          .getSerialNumber()
          .longValue();
    } catch (IOException e) {
      return -1;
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
