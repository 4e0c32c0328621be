package io.tidemark.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;

/** One of the container's HTTP probes, with Kubernetes' defaults for what the manifest omits. */
record Probe(int port, String path, Duration period, Duration timeout, int failureThreshold) {
  static Probe of(Manifests manifests, String name) {
    JsonNode probe = manifests.container().required(name);
    return new Probe(
        manifests.port(probe.requiredAt("/httpGet/port")),
        probe.requiredAt("/httpGet/path").asText(),
        Duration.ofSeconds(probe.path("periodSeconds").asInt(10)),
        Duration.ofSeconds(probe.path("timeoutSeconds").asInt(1)),
        probe.path("failureThreshold").asInt(3));
  }
}
