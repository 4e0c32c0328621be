package io.tidemark.chaos.coreonly;

import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Configures the chaos test's processes as {@link CoreNode}s, and tells the test how far each has
 * come in its start. This class is thread-safe.
 */
public final class CoreOnlyNodes {
  private final NodeProcesses nodes;
  private final String classPath;

  public CoreOnlyNodes(NodeProcesses nodes) throws IOException {
    this.nodes = nodes;
    this.classPath = CoreClassPath.create(nodes.directoryOf(1).resolveSibling("classes"));
  }

  /** Returns a node's class path, and the settings that every application has to provide. */
  public List<String> jvmOptions(int id) {
    // Java uses the last -cp option, so this one replaces the class path of the test.
    List<String> options = new ArrayList<>(List.of("-cp", classPath));
    options.add("-Dconfig.resource=" + CoreClassPath.CONFIGURATION);
    options.add("-Dlogback.configurationFile=" + CoreClassPath.LOGGING_CONFIGURATION);
    options.add("-D" + CoreNode.DIRECTORY_PROPERTY + "=" + nodes.directoryOf(id));
    options.add("-Dakka.remote.artery.canonical.hostname=" + nodes.hostOf(id));
    options.add("-Dakka.remote.artery.canonical.port=" + nodes.arteryPortOf(id));
    options.add("-Dtidemark.broker.id=" + id);
    options.add("-Dtidemark.storage.directory=" + nodes.dataDirectoryOf(id));
    List<String> voters = nodes.remotingAddresses();
    for (int i = 0; i < voters.size(); i++) {
      options.add("-Dtidemark.controller.voters." + i + "=" + voters.get(i));
    }
    return options;
  }

  /** Returns the nodes whose actor system has started, and which the test has not stopped since. */
  public Set<Integer> started() {
    return nodesThatReported(CoreNode.STARTED);
  }

  /** Returns the nodes whose current process has become ready. */
  public Set<Integer> ready() {
    return nodesThatReported(CoreNode.READY);
  }

  private Set<Integer> nodesThatReported(String prefix) {
    Set<Integer> ids = new TreeSet<>();
    for (int id = 1; id <= nodes.count(); id++) {
      Process process = nodes.process(id);
      Path directory = nodes.directoryOf(id);
      if (process != null
          && process.isAlive()
          && Files.exists(directory.resolve(prefix + process.pid()))) {
        ids.add(id);
      }
    }
    return ids;
  }
}
