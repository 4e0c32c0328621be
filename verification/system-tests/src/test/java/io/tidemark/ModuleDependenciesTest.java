package io.tidemark;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.jvm.ProjectTree;
import io.tidemark.jvm.ProjectTree.Module;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that the top-level folders are the layers that the README says they are. */
class ModuleDependenciesTest {
  /** A module's main code may depend only on modules in its own folder or in an earlier one. */
  private static final List<String> FOLDERS =
      List.of(
          "foundation",
          "persistence",
          "replication-actors",
          "cluster-config",
          "extensions",
          "distribution",
          "verification");

  private static final Pattern DEPENDENCY =
      Pattern.compile("(?s)<dependency>.*?<artifactId>([^<]+)<.*?</dependency>");

  @Test
  void no_module_has_a_non_test_dependency_on_a_higher_layer() {
    for (Module module : ProjectTree.modules()) {
      assertThat(layerOf(module)).as("the layer of " + module.folder()).isNotNegative();
      assertThat(mainDependenciesOf(module))
          .filteredOn(dependency -> layerOf(dependency) > layerOf(module))
          .as("the modules in higher layers on which %s depends", module.name())
          .isEmpty();
    }
  }

  @Test
  void test_scoped_dependencies_are_ignored_when_reading_a_pom() {
    assertThat(mainDependenciesOf(ProjectTree.module("cluster-config")))
        .extracting(Module::name)
        .containsExactlyInAnyOrder("replication-actors", "client");
  }

  @Test
  void the_readme_describes_each_top_level_folder() {
    assertThat(ProjectTree.read("README.md"))
        .contains(FOLDERS.stream().map(folder -> "](" + folder + ")").toList());
  }

  private static int layerOf(Module module) {
    return FOLDERS.indexOf(ProjectTree.ROOT.relativize(module.folder()).getName(0).toString());
  }

  private static List<Module> mainDependenciesOf(Module module) {
    return DEPENDENCY
        .matcher(ProjectTree.read(module.folder().resolve("pom.xml")))
        .results()
        .filter(it -> it.group(1).startsWith("tidemark-") && !it.group().contains("<scope>test"))
        .map(it -> ProjectTree.module(it.group(1).replaceAll("^tidemark-|_.*", "")))
        .toList();
  }
}
