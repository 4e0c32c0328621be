package io.tidemark.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.internal.cli.Main;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.processes.ForkedJava;
import io.tidemark.processes.Polling;
import io.tidemark.processes.ShellScript;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Follows the procedures of the guide, line by line. It applies the {@code kubectl} commands to the
 * imitated cluster, and runs all other lines in a shell.
 */
final class Operator {
  private static final String RECOVERY_POD = "distribution/kubernetes/recover.yaml";

  private final Cluster cluster;
  private final StatefulSet statefulSet;

  Operator(Cluster cluster, StatefulSet statefulSet) {
    this.cluster = cluster;
    this.statefulSet = statefulSet;
  }

  /** Runs the first block of commands below a heading of the guide. */
  void follow(String heading) throws Exception {
    for (String line : Guide.blockBelow(heading).lines().toList()) {
      Events.print("$ %s", line);
      if (line.startsWith("kubectl ")) {
        kubectl(List.of(line.split(" +")));
      } else if (line.endsWith("/roll-out tickets")) {
        statefulSet.awaitRollout();
      } else if (line.endsWith(RECOVERY_POD + " | kubectl create -f -")) {
        runRecoveryPod(shell(line.substring(0, line.lastIndexOf('|'))));
      } else {
        shell(line);
      }
    }
  }

  /** Runs a line in the project's root, and returns its output. It must succeed. */
  String shell(String line) throws Exception {
    String command = line.replace("bin/tidemark", "'" + String.join("' '", commandLine()) + "'");
    if (statefulSet.pod(0) != null) {
      // This stands for "kubectl port-forward tickets-0 8558".
      command = command.replace("127.0.0.1:8558", statefulSet.pod(0).address + ":8558");
    }
    return ShellScript.run(
        "cd \"$1\"; TIDEMARK_PASSWORD=$2 no_proxy='*' timeout \"$3\" sh -ec \"$4\"",
        ProjectTree.ROOT,
        Cluster.PASSWORD,
        Polling.TIMEOUT.toSeconds(),
        command);
  }

  private void kubectl(List<String> words) throws IOException {
    String lastWord = words.get(words.size() - 1);
    String lastValue = lastWord.substring(lastWord.indexOf('=') + 1);
    switch (words.get(1) + " " + words.get(2)) {
      case "scale statefulset/tickets" -> statefulSet.scale(Integer.parseInt(lastValue));
      case "wait --for=delete" -> statefulSet.awaitRollout();
      case "set env" -> {
        assertThat(lastValue).as("the only variables name the backup store").startsWith("s3://");
        String name = lastWord.split("=")[0];
        statefulSet.setTemplate(statefulSet.template().plusVariable(name, cluster.backupStore));
      }
      case "delete pvc" -> {
        for (String claim : words.subList(3, words.size())) {
          assertThat(cluster.volumes.resolve(claim)).exists();
          TemporaryDirectories.delete(cluster.volumes.resolve(claim));
        }
      }
      case "wait pod/tickets-recover", "logs tickets-recover", "delete pod/tickets-recover" -> {
        // The recovery pod has already run to its end.
      }
      default -> throw new AssertionError("The test does not know the command " + words);
    }
  }

  /** Runs the command line with the arguments of the given pod, on the volume that it claims. */
  private void runRecoveryPod(String yaml) throws Exception {
    JsonNode pod = Manifests.parse(yaml).requiredAt("/0/spec");
    String mountPath = pod.requiredAt("/containers/0/volumeMounts/0/mountPath").asText();
    Path volume =
        cluster.volumes.resolve(
            pod.requiredAt("/volumes/0/persistentVolumeClaim/claimName").asText());
    List<String> command = commandLine();
    for (JsonNode argument : pod.requiredAt("/containers/0/args")) {
      command.add(argument.asText().replace(mountPath, volume.toString()));
    }
    ShellScript.run("\"$@\"", command.toArray());
  }

  private static List<String> commandLine() throws Exception {
    List<String> command = new ArrayList<>(ForkedJava.production());
    command.add(Main.class.getName());
    return command;
  }
}
