package io.tidemark.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.ActorSystem;
import akka.remote.artery.tcp.SSLEngineProvider;
import akka.remote.artery.tcp.ssl.RotatingKeysSSLEngineProvider;
import com.typesafe.config.ConfigFactory;
import io.tidemark.bench.security.CertificateAuthority;
import io.tidemark.bench.security.CertificateAuthority.Issued;
import io.tidemark.bench.security.CertificateAuthority.KeyFormat;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Handshakes in memory, with Artery's settings. It is here for the certificate authority. */
class PemSslEngineProviderTest {
  private static final String PODS = "*.shop.test";
  private static CertificateAuthority root;
  private static CertificateAuthority intermediate;

  private final List<ActorSystem> systems = new ArrayList<>();
  @TempDir private Path dir;

  @BeforeAll
  static void createAuthorities() throws Exception {
    root = new CertificateAuthority(Duration.ofDays(100));
    intermediate = new CertificateAuthority(root, Duration.ofDays(10));
  }

  @AfterEach
  void stop() {
    systems.forEach(ActorSystem::terminate);
    systems.forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
  }

  @Test
  void a_certificate_from_an_intermediate_ca_is_accepted_when_only_the_root_ca_is_trusted()
      throws Exception {
    SSLEngineProvider node = provider(intermediate.issue("", PODS, KeyFormat.EC_SEC1), root);

    assertThat(isNodeFor(node, node)).isTrue();
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void nodes_with_each_kind_of_key_connect_to_nodes_with_rsa_keys(KeyFormat format)
      throws Exception {
    SSLEngineProvider node = provider(intermediate.issue("CN=node", PODS, format), root);
    SSLEngineProvider rsa = provider(root.issue("CN=node", PODS, KeyFormat.RSA_PKCS8), root);

    assertThat(isNodeFor(node, rsa)).isTrue();
    assertThat(isNodeFor(rsa, node)).isTrue();
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({
    "CN=node, other.test, true",
    "CN=other, *.shop.test, true",
    "CN=other, node, true",
    "CN=other, a.shop.test, false",
    "CN=other, 127.0.0.1, false",
    "'CN=other,O=Shop', other.test, false",
    "CN=Node, other.test, false",
    "'CN=node,CN=other', other.test, false"
  })
  void peer_verification_gives_the_same_result_as_the_rotating_keys_provider_of_akka(
      String subject, String host, boolean isNode) throws Exception {
    ActorSystem own = system(root.issue("CN=node,O=Shop", PODS, KeyFormat.RSA_PKCS8), root);
    SSLEngineProvider peer = provider(root.issue(subject, host, KeyFormat.RSA_PKCS8), root);

    assertThat(isNodeFor(peer, new PemSslEngineProvider(own))).isEqualTo(isNode);
    assertThat(isNodeFor(peer, new RotatingKeysSSLEngineProvider(own))).isEqualTo(isNode);
  }

  @Test
  @Tag("long")
  void a_ca_is_no_longer_trusted_after_it_is_removed_from_the_bundle() throws Exception {
    CertificateAuthority next = new CertificateAuthority();
    Issued keys = root.issue("CN=node", PODS, KeyFormat.EC_PKCS8);
    ActorSystem system = system(keys, root, next);
    SSLEngineProvider node = new PemSslEngineProvider(system);
    SSLEngineProvider peer = provider(next.issue("CN=node", PODS, KeyFormat.EC_PKCS8), next, root);
    assertThat(isNodeFor(peer, node)).isTrue();

    keys.install(dir.resolve("0"), root);
    TlsFileWatcher.get(system).reload();

    assertThatThrownBy(() -> isNodeFor(peer, node)).isInstanceOf(SSLException.class);
  }

  @Test
  void a_key_that_does_not_match_its_certificate_is_reported_and_the_old_keys_stay()
      throws Exception {
    Issued old = root.issue("CN=node", PODS, KeyFormat.EC_SEC1);
    Issued renewed = root.issue("CN=node", PODS, KeyFormat.EC_SEC1);
    ActorSystem system = system(old, root);
    TlsFileWatcher files = TlsFileWatcher.get(system);

    new Issued(old.key(), renewed.chain(), 0).install(dir.resolve("0"), root);
    files.reload();
    assertThat(files.keys().certificate().getSerialNumber()).isEqualTo(old.serial());
    assertThat(BackgroundFailures.get(system).current().get(0).reason())
        .contains("tls.key", "does not belong to the certificate");

    renewed.install(dir.resolve("0"), root);
    files.reload();
    assertThat(files.keys().certificate().getSerialNumber()).isEqualTo(renewed.serial());
    assertThat(BackgroundFailures.get(system).current()).isEmpty();
  }

  @Test
  @Tag("long")
  void a_renewed_certificate_is_not_used_until_its_ca_is_in_the_bundle() throws Exception {
    Issued old = root.issue("CN=node", PODS, KeyFormat.EC_SEC1);
    CertificateAuthority next = new CertificateAuthority();
    Issued renewed = next.issue("CN=node", PODS, KeyFormat.EC_SEC1);
    ActorSystem system = system(old, root);
    TlsFileWatcher files = TlsFileWatcher.get(system);

    renewed.install(dir.resolve("0"), root);
    files.reload();
    assertThat(files.keys().certificate().getSerialNumber()).isEqualTo(old.serial());
    assertThat(BackgroundFailures.get(system).current().get(0).reason())
        .contains("reject the new certificate", "ca.crt");

    renewed.install(dir.resolve("0"), root, next);
    files.reload();
    assertThat(files.keys().certificate().getSerialNumber()).isEqualTo(renewed.serial());
    assertThat(BackgroundFailures.get(system).current()).isEmpty();
  }

  @Test
  void a_truncated_ca_bundle_is_rejected_with_an_error_that_names_the_file() throws Exception {
    ActorSystem system = system(root.issue("CN=node", PODS, KeyFormat.EC_SEC1), root, root);
    Path bundle = dir.resolve("0/ca.crt");
    Files.writeString(bundle, Files.readString(bundle).substring(0, (int) Files.size(bundle) - 99));

    assertThatThrownBy(() -> new PemSslEngineProvider(system))
        .hasMessageContainingAll("ca.crt", "incomplete");
  }

  @Test
  void the_reported_ca_expiry_is_the_earliest_in_the_certificates_chain_and_ignores_unrelated_cas()
      throws Exception {
    CertificateAuthority unused = new CertificateAuthority(Duration.ofHours(1));

    CertificateExpiry direct = expiryOf(root, unused, root);
    assertThat(hoursUntil(direct.own())).isEqualTo(23);
    assertThat(hoursUntil(direct.authority().orElseThrow())).isEqualTo(2_399);
    assertThat(hoursUntil(expiryOf(intermediate, root).authority().orElseThrow())).isEqualTo(239);
  }

  private CertificateExpiry expiryOf(CertificateAuthority issuer, CertificateAuthority... trusted)
      throws Exception {
    issuer.issue("CN=node", PODS, KeyFormat.EC_SEC1).install(dir, trusted);
    return CertificateExpiry.of(
        Pem.read(dir.resolve("tls.crt")).certificates(),
        Pem.read(dir.resolve("ca.crt")).certificates());
  }

  private static long hoursUntil(Instant end) {
    return Duration.between(Instant.now(), end).minusSeconds(1).toHours();
  }

  private ActorSystem system(Issued keys, CertificateAuthority... trusted) throws IOException {
    Path folder = dir.resolve(String.valueOf(systems.size()));
    keys.install(folder, trusted);
    systems.add(
        ActorSystem.create(
            "tls", ConfigFactory.parseMap(CertificateAuthority.settingsFor(folder))));
    return systems.get(systems.size() - 1);
  }

  private SSLEngineProvider provider(Issued keys, CertificateAuthority... trusted)
      throws IOException {
    return new PemSslEngineProvider(system(keys, trusted));
  }

  /** Performs a handshake, and returns whether the listener takes the caller for a node. */
  private static boolean isNodeFor(SSLEngineProvider caller, SSLEngineProvider listener)
      throws SSLException {
    SSLEngine client = caller.createClientSSLEngine("10.0.0.1", 1);
    SSLEngine server = listener.createServerSSLEngine("10.0.0.2", 1);
    ByteBuffer toServer = ByteBuffer.allocate(1 << 16);
    ByteBuffer toClient = ByteBuffer.allocate(1 << 16);
    client.beginHandshake();
    server.beginHandshake();
    for (int i = 0; i < 100; i++) {
      step(client, toClient, toServer);
      step(server, toServer, toClient);
    }
    assertThat(server.getHandshakeStatus()).isEqualTo(HandshakeStatus.NOT_HANDSHAKING);
    return listener.verifyServerSession("10.0.0.2", server.getSession()).isEmpty();
  }

  private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
    switch (engine.getHandshakeStatus()) {
      case NEED_TASK -> engine.getDelegatedTask().run();
      case NEED_WRAP -> engine.wrap(ByteBuffer.allocate(0), out);
      default -> {
        engine.unwrap(in.flip(), ByteBuffer.allocate(1 << 16));
        in.compact();
      }
    }
  }
}
