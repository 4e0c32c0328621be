package io.tidemark.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Starts a pod's process with the environment, volumes and memory limit of the manifest. */
final class Container {
  /**
   * The arguments are the pod's name, its hosts file, pairs of a directory and its mount path, "--"
   * and the command. The mount paths are below /srv, which only this process sees replaced.
   */
  private static final String START =
      """
      hostname "$1"
      mount --bind "$2" /etc/hosts
      mount -t tmpfs container /srv
      shift 2
      while [ "$1" != -- ]; do
        case $2 in /srv/*) mkdir -p "$2" && mount --bind "$1" "$2" ;; *) exit 1 ;; esac
        shift 2
      done
      shift
      exec "$@"
      """;

  /** A variable's value can name an earlier variable, as in {@code $(POD_IP)}. */
  private static final Pattern REFERENCE = Pattern.compile("\\$\\((\\w+)\\)");

  private final Cluster cluster;
  private final JsonNode spec;
  private final String podName;
  private final int index;
  private final String address;

  Container(Cluster cluster, String podName, int index, String address) {
    this.cluster = cluster;
    this.spec = cluster.manifests.container();
    this.podName = podName;
    this.index = index;
    this.address = address;
  }

  Process start(PodTemplate template, Path log) throws IOException {
    List<String> command = new ArrayList<>(cluster.cpuLimit.enter(podName));
    // Linux shares the CPU between sessions as Kubernetes does between pods with equal requests,
    // so the many threads of a starting JVM do not starve the other pods.
    command.add("setsid");
    command.addAll(PodNetwork.enter(address));
    command.addAll(List.of("unshare", "--mount", "--uts", "sh", "-ec", START, "sh"));
    command.addAll(List.of(podName, writeHostsFile().toString()));
    for (JsonNode mount : spec.required("volumeMounts")) {
      // The imitated pods share the host's folder /tmp.
      if (!mount.required("name").asText().equals("tmp")) {
        command.add(sourceOfVolume(mount.required("name").asText()).toString());
        command.add(mount.required("mountPath").asText());
      }
    }
    command.add("--");
    List<String> java = new ArrayList<>(template.image().command());
    // In a container, the JVM would read this limit from its control group.
    java.add(
        1, "-XX:MaxRAM=" + spec.requiredAt("/resources/limits/memory").asText().replace("i", ""));
    java.add(1, "-D" + Witness.LOG_PROPERTY + "=" + cluster.witnessLog);
    command.addAll(java);

    ProcessBuilder process = new ProcessBuilder(command);
    process.environment().keySet().retainAll(List.of("PATH", "LC_ALL"));
    process.environment().putAll(environmentOf(template));
    return process
        .redirectErrorStream(true)
        .redirectOutput(Redirect.appendTo(log.toFile()))
        .start();
  }

  /** The kubelet lists the pod's own names, but no other pod's. */
  private Path writeHostsFile() throws IOException {
    String hostName = cluster.manifests.hostNameOf(podName);
    String hosts = "127.0.0.1 localhost\n%s %s %s\n".formatted(address, hostName, podName);
    return Files.writeString(cluster.directory.resolve(address + ".hosts"), hosts);
  }

  private Path sourceOfVolume(String name) throws IOException {
    boolean isClaim =
        Manifests.elements(cluster.manifests.statefulSet().required("volumeClaimTemplates"))
            .anyMatch(claim -> claim.at("/metadata/name").asText().equals(name));
    if (isClaim) {
      return Files.createDirectories(cluster.volumes.resolve(name + "-" + podName));
    }
    JsonNode volume = Manifests.named(cluster.manifests.pod().required("volumes"), name);
    return cluster.secrets.resolve(volume.requiredAt("/secret/secretName").asText());
  }

  private Map<String, String> environmentOf(PodTemplate template) {
    Map<String, String> environment = new HashMap<>();
    if (spec.at("/envFrom/0/secretRef/name").asText().equals("tickets")) {
      environment.put("TIDEMARK_PASSWORD", Cluster.PASSWORD);
    }
    for (JsonNode variable : template.variables()) {
      String value =
          REFERENCE.matcher(valueOf(variable)).replaceAll(name -> environment.get(name.group(1)));
      environment.put(variable.required("name").asText(), value);
    }
    return environment;
  }

  private String valueOf(JsonNode variable) {
    if (variable.has("value")) {
      return variable.get("value").asText();
    }
    String field = variable.requiredAt("/valueFrom/fieldRef/fieldPath").asText();
    return switch (field) {
      case "metadata.name" -> podName;
      case "status.podIP" -> address;
      case "metadata.labels['apps.kubernetes.io/pod-index']" -> String.valueOf(index);
      case "metadata.labels['topology.kubernetes.io/zone']" -> "zone-" + index % 3;
      default -> throw new AssertionError("The test does not know the field " + field);
    };
  }
}
