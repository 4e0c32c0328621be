package io.tidemark.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tidemark.bench.security.CertificateAuthority;
import io.tidemark.bench.security.CertificateAuthority.Issued;
import io.tidemark.bench.security.CertificateAuthority.KeyFormat;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.management.TidemarkMetrics;
import io.tidemark.processes.Polling;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The port for Kafka's clients, with a secret as cert-manager writes it. */
@Tag("long")
class KafkaPortCertificatesTest {
  private static final long REJECTED = -1;

  private final int port = FreePorts.find(1).get(0);
  @TempDir private Path dir;

  @Test
  void the_kafka_port_reloads_its_pem_files_during_a_rotation_of_the_certificate_authority()
      throws Exception {
    CertificateAuthority oldCa =
        new CertificateAuthority(new CertificateAuthority(), Duration.ofHours(10));
    CertificateAuthority newCa = new CertificateAuthority();
    Issued oldKeys = oldCa.issue("CN=node", "127.0.0.1", KeyFormat.RSA_PKCS1);
    Issued newKeys = newCa.issue("CN=node", "127.0.0.1", KeyFormat.EC_SEC1);
    Path secret = dir.resolve("secret");
    oldKeys.install(secret, oldCa);
    oldCa.issue("CN=a", "a", KeyFormat.EC_SEC1).install(dir.resolve("old"), oldCa, newCa);
    newCa.issue("CN=b", "b", KeyFormat.EC_SEC1).install(dir.resolve("new"), oldCa, newCa);
    String settings =
        "tidemark.kafka { port = %s, tls { keystore = \"%2$s\", truststore = \"%2$s/ca.crt\" } }"
            .formatted(port, secret);

    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().withSettings(settings).start()) {
      SimpleMeterRegistry registry = new SimpleMeterRegistry();
      new TidemarkMetrics(Tidemark.get(kit.node(1))).bindTo(registry);
      assertThat(hoursLeft(registry, "kafka", "own")).isBetween(23.0, 24.0);
      assertThat(hoursLeft(registry, "kafka", "authority")).isBetween(9.0, 10.0);
      assertThat(hoursLeft(registry, "node", "own")).isNaN();
      awaitHandshake("old", oldKeys.serial());
      awaitHandshake("new", REJECTED);

      oldKeys.install(secret, oldCa, newCa);
      awaitHandshake("new", oldKeys.serial());
      newKeys.install(secret, oldCa, newCa);
      awaitHandshake("old", newKeys.serial());
      newKeys.install(secret, newCa);
      awaitHandshake("old", REJECTED);
      awaitHandshake("new", newKeys.serial());
    }
  }

  private static double hoursLeft(SimpleMeterRegistry registry, String port, String certificate) {
    return registry
            .get("tidemark.certificate.expiry.seconds")
            .tags("port", port, "certificate", certificate)
            .gauge()
            .value()
        / 3_600;
  }

  private void awaitHandshake(String client, long serial) {
    Polling.until(
        "the client '%s' gets %s".formatted(client, serial),
        () -> handshake(client),
        result -> result == serial);
  }

  /** Uses TLS 1.2, in which the handshake itself fails if the port rejects the client. */
  private long handshake(String client) {
    var sockets = CertificateAuthority.contextFor(dir.resolve(client)).getSocketFactory();
    try (SSLSocket socket = (SSLSocket) sockets.createSocket("127.0.0.1", port)) {
      socket.setSoTimeout(60_000);
      socket.setEnabledProtocols(new String[] {"TLSv1.2"});
      socket.startHandshake();
      var certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];
      return certificate.getSerialNumber().longValue();
    } catch (IOException e) {
      return REJECTED;
    }
  }
}
