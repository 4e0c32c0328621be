package io.tidemark.testkit;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.testkit.internal.nodes.ApplicationNodes;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.util.HashMap;
import java.util.Map;

/**
 * Reads a node's readiness and the cluster's status from the node's HTTP management port. Tests
 * that run each node in its own JVM use it to wait for the cluster through the same endpoints as a
 * real deployment's scripts.
 */
record ManagementHttpClient(int port) {
  static final String PORT_SETTING = "akka.management.http.port";

  private static final int TIMEOUT_MILLIS = 10_000;
  private static final ObjectMapper JSON = new ObjectMapper();

  private record Status(boolean healthy, String summary, Map<String, String> problems)
      implements ClusterStatus {}

  boolean isReady() {
    try {
      get("/ready");
      return true;
    } catch (IOException unavailable) {
      return false;
    }
  }

  /**
   * Returns whether the status reports that all replicas have moved off the given node. If the
   * management port does not respond, it returns false.
   */
  boolean isDrained(int id) {
    try {
      for (JsonNode node : JSON.readTree(get("/tidemark/api/status")).required("nodes")) {
        if (node.required("id").asInt() == id) {
          return node.required("drained").asBoolean();
        }
      }
      return false;
    } catch (IOException unavailable) {
      return false;
    }
  }

  /**
   * Fetches the cluster's status. If the request fails, it returns an unhealthy status with the
   * problem {@code NO_STATUS}.
   */
  ClusterStatus fetchStatus() {
    try {
      JsonNode status = JSON.readTree(get("/tidemark/api/status"));
      Map<String, String> problems = new HashMap<>();
      for (JsonNode problem : status.required("problems")) {
        problems.merge(
            problem.required("kind").asText(),
            problem.required("text").asText(),
            (first, second) -> first + " " + second);
      }
      return new Status(
          status.required("healthy").asBoolean(),
          status.required("summary").asText(),
          Map.copyOf(problems));
    } catch (IOException e) {
      return new Status(false, "The node gives no status", Map.of("NO_STATUS", e.toString()));
    }
  }

  private byte[] get(String path) throws IOException {
    URLConnection connection =
        URI.create("http://" + ApplicationNodes.HOST + ":" + port + path)
            .toURL()
            .openConnection(Proxy.NO_PROXY);
    connection.setConnectTimeout(TIMEOUT_MILLIS);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    connection.setRequestProperty("Accept", "*/*");
    try (InputStream body = connection.getInputStream()) {
      return body.readAllBytes();
    }
  }
}
