package io.tidemark;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The BOM has no parent, so it repeats what the main POM says. */
class BomTest {
  private static Set<String> find(String file, String regex) throws IOException {
    Set<String> found = new TreeSet<>();
    Pattern.compile(regex)
        .matcher(Files.readString(Path.of("..", file)))
        .results()
        .forEach(it -> found.add(it.group(1)));
    return found;
  }

  @Test
  void the_bom_has_each_module_for_applications() throws IOException {
    Set<String> modules = find("pom.xml", "<module>([\\w-]+)<");
    modules.removeAll(Set.of("tools", "benchmarks", "simulator", "system-tests"));

    assertEquals(modules, find("bom/pom.xml", "<artifactId>tidemark-([a-z0-9-]+)(?:_2\\.13)?<"));
  }

  @ParameterizedTest
  @CsvSource({
    "akka.version, akka-(?:bom|serialization-jackson)_2.13",
    "akka.http.version, akka-http[a-z-]*_2.13",
    "lz4.version, lz4-java",
    "jackson.version, jackson-bom"
  })
  void the_bom_has_the_versions_of_the_main_pom(String property, String artifacts)
      throws IOException {
    assertEquals(
        find("pom.xml", "<" + property + ">([^<]+)"),
        find("bom/pom.xml", artifacts + "</artifactId>\\s*<version>([^<]+)"));
  }
}
