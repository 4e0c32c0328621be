package io.tidemark.kubernetes;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.kubernetes.PodClient.Response;
import io.tidemark.processes.Polling;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * One pod from its creation to its deletion, with the kubelet's work: it starts the container,
 * probes it, and stops it with {@code preStop}, SIGTERM and a grace period.
 *
 * <p>A real kubelet restarts a container that exits or fails its liveness probe. No situation in
 * this test justifies either, so here they fail the test.
 */
final class Pod {
  /** How long the service keeps sending requests to a deleted pod, until all proxies know. */
  private static final int SERVICE_DELAY_SECONDS = 2;

  private enum Phase {
    RUNNING,
    TERMINATING,
    VANISHED,
    GONE
  }

  final String name;
  final String address;
  final PodTemplate template;
  final PodClient client;

  private final Cluster cluster;
  private final Path log;
  private final Optional<Sidecar> sidecar;
  private final Process process;
  private final long createdAt = System.nanoTime();
  private volatile Phase phase = Phase.RUNNING;
  private volatile long deletedAt;
  private volatile boolean passesReadinessProbe;
  private volatile String lastReadinessResponse = "";

  Pod(Cluster cluster, int index, PodTemplate template) throws IOException {
    this.cluster = cluster;
    this.template = template;
    name = "tickets-" + index;
    address = cluster.network.connect();
    client = new PodClient(address);
    log = cluster.logs.resolve(name + ".log");
    sidecar = template.hasSidecar() ? Optional.of(new Sidecar(address)) : Optional.empty();
    if (cluster.manifests.publishesUnreadyPods()) {
      cluster.dns.publish(cluster.manifests.hostNameOf(name), address);
    }
    process = new Container(cluster, name, index, address).start(template, log);
    Events.print("%s starts", this);
    cluster.events.inBackground(this::failIfContainerExits);
    cluster.events.inBackground(this::probeStartup);
  }

  boolean isReady() {
    return phase == Phase.RUNNING && passesReadinessProbe;
  }

  boolean isGone() {
    return phase == Phase.GONE;
  }

  /** Returns whether the service sends users to this pod. */
  boolean receivesRequests() {
    if (phase == Phase.TERMINATING) {
      return passesReadinessProbe && Events.secondsSince(deletedAt) < SERVICE_DELAY_SECONDS;
    }
    return isReady();
  }

  String lastReadinessResponse() {
    return lastReadinessResponse;
  }

  Sidecar sidecar() {
    return sidecar.orElseThrow();
  }

  /** Scrapes the pod as Prometheus does, and returns a metric's value, or NaN if that fails. */
  double metric(String metric) {
    Response scrape =
        client.send(cluster.manifests.metricsPort(), "GET", "/metrics", Polling.TIMEOUT);
    return Pattern.compile("(?m)^" + metric + "(?:\\{.*})? (\\S+)$")
        .matcher(scrape.body())
        .results()
        .mapToDouble(line -> Double.parseDouble(line.group(1)))
        .findFirst()
        .orElse(Double.NaN);
  }

  /** Begins a graceful termination, unless the pod is no longer running. */
  void delete() {
    if (phase == Phase.RUNNING) {
      deletedAt = System.nanoTime();
      phase = Phase.TERMINATING;
      Events.print("%s is deleted", this);
      cluster.events.inBackground(this::terminate);
    }
  }

  /**
   * Cuts the pod's host off without any notice to its peers. The process keeps running, which is
   * the harder case, because its entities must not run beside their successors.
   */
  void vanish() throws IOException {
    phase = Phase.VANISHED;
    cluster.network.disconnect(address);
    client.abortRequests();
    Events.print("%s has vanished with its host", this);
  }

  /** Kills the process, as when a vanished host is switched off and its pod is deleted by force. */
  void remove() throws IOException {
    phase = Phase.VANISHED;
    process.destroyForcibly().onExit().join();
    sidecar.ifPresent(Sidecar::kill);
    cluster.cpuLimit.remove(name);
    cluster.dns.withdraw(cluster.manifests.hostNameOf(name));
    phase = Phase.GONE;
  }

  private void terminate() throws IOException, InterruptedException {
    JsonNode preStop = cluster.manifests.container().at("/lifecycle/preStop/sleep/seconds");
    int grace = cluster.manifests.pod().path("terminationGracePeriodSeconds").asInt(30);
    SECONDS.sleep(preStop.asInt(0));
    if (!process.isAlive()) {
      throw failure("exited with code " + process.exitValue() + " before it received SIGTERM");
    }
    long signalledAt = System.nanoTime();
    process.destroy();
    if (!process.waitFor(grace - preStop.asInt(0), SECONDS)) {
      throw failure("did not stop within its grace period");
    }
    Events.print("%s has exited %.1f s after SIGTERM", this, Events.secondsSince(signalledAt));
    cluster.network.disconnect(address);
    remove();
  }

  private void failIfContainerExits() throws InterruptedException {
    int exitCode = process.waitFor();
    if (phase == Phase.RUNNING) {
      throw failure("has exited by itself with code " + exitCode);
    }
  }

  private void probeStartup() throws InterruptedException {
    Probe probe = Probe.of(cluster.manifests, "startupProbe");
    for (int failures = 1; phase == Phase.RUNNING && !waitAndSend(probe).isOk(); failures++) {
      if (failures == probe.failureThreshold()) {
        throw failure("has failed its startup probe");
      }
    }
    Events.print("%s has started after %.1f s", this, Events.secondsSince(createdAt));
    cluster.events.inBackground(this::probeLiveness);
    probeReadiness();
  }

  private void probeLiveness() throws InterruptedException {
    Probe probe = Probe.of(cluster.manifests, "livenessProbe");
    int failures = 0;
    while (phase == Phase.RUNNING) {
      if (failures == probe.failureThreshold()) {
        throw failure("has failed its liveness probe");
      }
      failures = waitAndSend(probe).isOk() ? 0 : failures + 1;
    }
  }

  private void probeReadiness() throws InterruptedException {
    Probe probe = Probe.of(cluster.manifests, "readinessProbe");
    int failures = 0;
    for (Response response = send(probe); phase == Phase.RUNNING; response = waitAndSend(probe)) {
      lastReadinessResponse = response.body();
      failures = response.isOk() ? 0 : failures + 1;
      if (response.isOk() && !passesReadinessProbe) {
        long cpuSeconds = process.info().totalCpuDuration().orElse(Duration.ZERO).toSeconds();
        Events.print(
            "%s is ready after %.1f s, with %s s of CPU time",
            this, Events.secondsSince(createdAt), cpuSeconds);
        passesReadinessProbe = true;
      } else if (failures == probe.failureThreshold()) {
        Events.print("%s is not ready: %s", this, response.body());
        passesReadinessProbe = false;
      }
    }
  }

  private Response waitAndSend(Probe probe) throws InterruptedException {
    MILLISECONDS.sleep(probe.period().toMillis());
    return send(probe);
  }

  private Response send(Probe probe) {
    return client.send(probe.port(), "GET", probe.path(), probe.timeout());
  }

  private AssertionError failure(String what) {
    return new AssertionError("%s %s. See %s".formatted(this, what, log));
  }

  @Override
  public String toString() {
    return name + " (" + address + ")";
  }
}
