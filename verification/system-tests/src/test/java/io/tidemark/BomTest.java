package io.tidemark;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.jvm.ProjectTree;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The BOM has no parent, so it repeats what the main POM says. */
class BomTest {
  private static final Path MAIN_POM = ProjectTree.path("pom.xml");
  private static final Path BOM = ProjectTree.module("bom").folder().resolve("pom.xml");

  private static Set<String> find(Path file, String regex) {
    Set<String> found = new TreeSet<>();
    Pattern.compile(regex)
        .matcher(ProjectTree.read(file))
        .results()
        .forEach(it -> found.add(it.group(1)));
    return found;
  }

  @Test
  void the_bom_lists_every_published_module_except_the_command_line_tools() {
    Set<String> modules = new TreeSet<>();
    ProjectTree.publishedModules().forEach(module -> modules.add(module.name()));
    // The command line is a program, on which no application depends.
    modules.remove("tools");

    assertEquals(modules, find(BOM, "<artifactId>tidemark-([a-z0-9-]+)(?:_2\\.13)?<"));
  }

  /** Tidemark does not bring Akka HTTP, so a version here could only split the application's. */
  @Test
  void the_bom_leaves_all_modules_of_akka_http_to_the_application() {
    assertEquals(Set.of(), find(BOM, "<artifactId>(akka-(?:http|parsing)[^<]*)"));
  }

  @ParameterizedTest
  @CsvSource({
    "akka.version, akka-(?:bom|serialization-jackson)_2.13",
    "akka.projection.version, akka-projection-[a-z-]*_2.13",
    "jackson.version, jackson-bom"
  })
  void the_bom_has_the_versions_of_the_main_pom(String property, String artifacts) {
    assertBomHasVersion(property, artifacts);
  }

  /**
   * Other libraries of an application bring the same compression libraries, and Maven would prefer
   * their older versions, which have known weaknesses, because they are nearer to the application.
   */
  @ParameterizedTest
  @CsvSource({
    "lz4.version, lz4-java",
    "aircompressor.version, aircompressor",
    "zstd.version, zstd-jni"
  })
  void the_bom_pins_the_compression_libraries_to_the_versions_of_the_main_pom(
      String property, String artifact) {
    assertBomHasVersion(property, artifact);
  }

  private static void assertBomHasVersion(String property, String artifacts) {
    assertEquals(
        find(MAIN_POM, "<" + property + ">([^<]+)"),
        find(BOM, artifacts + "</artifactId>\\s*<version>([^<]+)"));
  }
}
