package io.tidemark.kubernetes;

import io.tidemark.processes.NamespacedJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The parts of the imitated Kubernetes cluster that outlive its pods. */
final class Cluster {
  /** The only key of the secret that the guide creates. */
  static final String PASSWORD = "0123456789abcdef";

  /** Has the output of each pod, and outlives the test. */
  final Path logs;

  final CpuLimit cpuLimit;
  final Path directory = NamespacedJvm.newDirectory("cluster");
  final Path secrets = directory.resolve("secrets");
  final Path volumes = directory.resolve("volumes");
  final Path backupStore = Files.createDirectory(directory.resolve("backups"));
  final Path witnessLog = Files.createFile(directory.resolve("witness.log"));
  final Manifests manifests = new Manifests("tickets.yaml", "certificates.yaml");
  final Events events = new Events();
  final PodNetwork network = new PodNetwork(directory);
  final ClusterDns dns = new ClusterDns(events);

  Cluster(Path logs, CpuLimit cpuLimit) throws IOException {
    this.logs = logs;
    this.cpuLimit = cpuLimit;
    Certificates.issue(manifests, secrets);
  }
}
