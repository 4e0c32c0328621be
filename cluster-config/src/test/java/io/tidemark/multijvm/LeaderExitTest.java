package io.tidemark.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * The one multi-JVM test that a plain build runs: the process of a leader exits under load. Its
 * nodes have only the core modules and their foundation, so it also shows that these modules
 * replicate records without any other.
 */
class LeaderExitTest extends MultiJvm {
  private static final String MODULE =
      "(common|protocol|client|persistence|replication-actors|cluster-config)";

  /** Matches a location in the build folder of a core module, or in its installed jar. */
  private static final String IN_CORE_MODULE =
      ".*/(%1$s/target|tidemark-%1$s)/.*".formatted(MODULE);

  LeaderExitTest() {
    super(LeaderExit.class, 1);
  }

  @Test
  void the_class_path_of_the_nodes_has_only_the_foundation_and_the_three_core_modules()
      throws Exception {
    List<String> java = javaCommand();
    List<URL> classPath = new ArrayList<>();
    for (String entry : java.get(java.indexOf("-cp") + 1).split(File.pathSeparator)) {
      classPath.add(Path.of(entry).toUri().toURL());
    }

    try (var loader = new URLClassLoader(classPath.toArray(URL[]::new), /* parent= */ null)) {
      assertThat(Collections.list(loader.getResources("io/tidemark")))
          .as("the class path entries that contain classes of Tidemark")
          .map(URL::toString)
          .hasSizeGreaterThanOrEqualTo(6)
          .allMatch(location -> location.matches(IN_CORE_MODULE));
    }
  }
}
