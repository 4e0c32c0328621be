package io.tidemark.management.internal.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.tls.CertificateExpiry;
import io.tidemark.internal.tls.TlsFileWatcher;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Registers Micrometer gauges for the time until this node's TLS certificates and their authorities
 * expire. Open connections outlive a certificate, so without these gauges a renewal that has failed
 * would show only at the next restart.
 */
public final class CertificateMeters {
  private CertificateMeters() {}

  /**
   * Registers the gauges for the certificates that the node uses towards other nodes and on its
   * Kafka port.
   */
  public static void bind(MeterRegistry registry, Node node) {
    bindPort(registry, "node", () -> TlsFileWatcher.expiryIn(node.system().classicSystem()));
    bindPort(registry, "kafka", node.clientPorts()::kafkaCertificateExpiry);
  }

  private static void bindPort(
      MeterRegistry registry, String port, Supplier<Optional<CertificateExpiry>> expiry) {
    registerGauge(registry, port, "own", () -> expiry.get().map(CertificateExpiry::own));
    registerGauge(
        registry, port, "authority", () -> expiry.get().flatMap(CertificateExpiry::authority));
  }

  private static void registerGauge(
      MeterRegistry registry,
      String port,
      String certificate,
      Supplier<Optional<Instant>> expiresAt) {
    Gauge.builder(
            "tidemark.certificate.expiry.seconds",
            () -> expiresAt.get().map(CertificateMeters::secondsUntil).orElse(Double.NaN))
        .description("Time until a TLS certificate expires; NaN without TLS")
        .tags("port", port, "certificate", certificate)
        .register(registry);
  }

  private static double secondsUntil(Instant expiresAt) {
    return (double) Duration.between(Instant.now(), expiresAt).toSeconds();
  }
}
