package io.tidemark.entities;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.ConfigFactory;
import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keeps the list of what Tidemark changes in Akka, and of the internals that it uses, complete. */
class HostChangesTest {
  private static final Path PAGE = ProjectTree.path("docs/akka-changes.md");
  private static final Path ARCHITECTURE = ProjectTree.path("docs/internals/architecture.md");
  private static final Path AUDIT = ProjectTree.path("docs/internals/audit.md");
  private static final Path EXTENSIONS = ProjectTree.path("extensions");
  private static final String INTERNAL_TYPES = "Akka's internal";
  private static final String TESTS_OF_SETTINGS = "Changes to Akka's settings";
  private static final String PREFIX = akka.Done.class.getPackageName() + ".";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "tidemark-node.conf",
        "tidemark-journal.conf",
        "tidemark-failover.conf",
        "tidemark-tls.conf",
        "tidemark-logging.conf"
      })
  void the_reference_page_lists_exactly_the_foreign_settings_that_each_included_file_changes(
      String include) throws IOException {
    assertThat(firstColumn(section(PAGE, include)))
        .containsExactlyInAnyOrderElementsOf(
            foreignSettings(ProjectTree.publishedFiles(include).get(0)));
  }

  @Test
  void each_listed_setting_and_internal_type_names_a_test_that_exists() throws IOException {
    assumeTrue(!PREFIX.contains("apache"), "The generated edition leaves some tests out");
    List<Path> tests = ProjectTree.allFiles("Test.java");
    String settings = section(AUDIT, TESTS_OF_SETTINGS);
    String types = section(ARCHITECTURE, INTERNAL_TYPES);

    assertThat(firstColumn(settings))
        .containsExactlyInAnyOrderElementsOf(firstColumn(Files.readString(PAGE)));
    for (String row : rows(settings + types)) {
      List<String> named = matches("`(\\w+Test\\.\\w+)`", row).toList();
      assertThat(named).as(row).isNotEmpty();
      for (String name : named) {
        String[] classAndMethod = name.split("\\.", -1);
        assertThat(tests)
            .filteredOn(it -> it.endsWith(classAndMethod[0] + ".java"))
            .as(name)
            .anyMatch(it -> ProjectTree.read(it).contains(" " + classAndMethod[1] + "("));
      }
    }
  }

  @Test
  void the_reference_conf_files_change_no_foreign_settings_except_to_register_tidemark_serializers()
      throws IOException {
    assertThat(ProjectTree.publishedFiles("reference.conf"))
        .flatMap(HostChangesTest::foreignSettings)
        .isNotEmpty()
        .allMatch(
            path ->
                path.startsWith("akka.actor.serializers.tidemark-")
                    || path.startsWith("akka.actor.serialization-bindings.\"io.tidemark."));
  }

  /** Any release of Akka may change these types. Remove entries when you can, but never add one. */
  @Test
  @Tag("long")
  void published_code_uses_exactly_the_listed_internal_types_in_the_listed_modules()
      throws IOException, ReflectiveOperationException {
    assumeTrue(!PREFIX.contains("apache"), "The generated edition has other access modifiers");
    Map<String, Set<String>> modulesByType = new TreeMap<>();
    for (ProjectTree.Module module : ProjectTree.publishedModules()) {
      String name = module.folder().startsWith(EXTENSIONS) ? module.name() : "core";
      for (String type : internalTypesIn(module.files("src/main", ".java"))) {
        modulesByType.computeIfAbsent(type, it -> new TreeSet<>()).add(name);
      }
    }

    String types = section(ARCHITECTURE, INTERNAL_TYPES);
    assertThat(modulesByType.keySet()).containsExactlyInAnyOrderElementsOf(firstColumn(types));
    for (String row : rows(types)) {
      String[] columns = row.split("\\|", -1);
      assertThat(matches("`([^`]+)`", columns[1]).flatMap(it -> modulesByType.get(it).stream()))
          .as("the modules that use %s", columns[1])
          .hasSameElementsAs(matches("([\\w-]+)", columns[2]).toList());
    }
  }

  private static Set<String> internalTypesIn(List<Path> sources)
      throws IOException, ReflectiveOperationException {
    Set<String> used = new TreeSet<>();
    for (Path file : sources) {
      String source = Files.readString(file);
      for (String name :
          matches("\\b" + PREFIX + "([a-z0-9.]*\\.[A-Z][\\w$.]*)", source).toList()) {
        used.add(name.replace('$', '.'));
        String simple = Pattern.quote(name.substring(name.lastIndexOf('.') + 1));
        matches(simple + "(\\.[A-Z]\\w*)", source).forEach(nested -> used.add(name + nested));
      }
    }
    Set<String> internal = new TreeSet<>();
    for (String name : used) {
      // Report the outermost type that is internal.
      for (var type = Pattern.compile("\\.[A-Z]\\w*").matcher(name); type.find(); ) {
        if (isInternal(PREFIX + name.substring(0, type.end()))) {
          internal.add(PREFIX + name.substring(0, type.end()));
          break;
        }
      }
    }
    return internal;
  }

  /** Returns the rows of the text's tables that begin with a name in code quotes. */
  private static List<String> rows(String text) {
    return matches("(?m)^(\\| `.*)", text).toList();
  }

  /** Returns the names in the first column of those rows. */
  private static List<String> firstColumn(String text) {
    return matches("(?m)^\\| (`[^|]*)", text).flatMap(it -> matches("`([^`]+)`", it)).toList();
  }

  /** Returns the text between the heading that begins with these words and the next heading. */
  private static String section(Path page, String heading) throws IOException {
    return Files.readString(page).split("\n#+ " + heading, -1)[1].split("\n#+ ", -1)[0];
  }

  /** Scala compiles a package-private type to a public class, so only its reflection can tell. */
  private static boolean isInternal(String name) throws ReflectiveOperationException {
    Object universe =
        Class.forName("scala.reflect.runtime.package").getMethod("universe").invoke(null);
    Object mirror = call(universe, "rootMirror");
    for (String kind : List.of("staticClass", "staticModule")) {
      Object symbol;
      try {
        symbol = mirror.getClass().getMethod(kind, String.class).invoke(mirror, name);
      } catch (InvocationTargetException notOfThisKind) {
        continue;
      }
      call(symbol, "info");
      if (call(symbol, "exists").equals(true)) {
        return call(symbol, "isPublic").equals(false)
            || (name + call(symbol, "annotations")).matches(".*\\.[Ii]nternal.*");
      }
    }
    return name.matches(".*\\.[Ii]nternal.*");
  }

  private static Object call(Object target, String method) throws ReflectiveOperationException {
    return target.getClass().getMethod(method).invoke(target);
  }

  private static List<String> foreignSettings(Path file) {
    return ConfigFactory.parseFile(file.toFile()).entrySet().stream()
        .map(Map.Entry::getKey)
        .filter(path -> !path.startsWith("tidemark"))
        .toList();
  }

  private static Stream<String> matches(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(it -> it.group(1));
  }
}
