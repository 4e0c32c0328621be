package io.tidemark.editions;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.jvm.ProjectTree;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the class path that a build tool has written for a tested version, and checks the versions
 * on it.
 */
final class ResolvedJars {
  private ResolvedJars() {}

  static void assertNotMixed(Path root, TestedVersion tested) {
    List<Path> jars = jars(root, tested);
    String where = tested + " has " + jars.stream().map(Path::getFileName).toList();

    assertThat(versionsOf(jars, "(?:akka|pekko)-(?!projection).*_[\\d.]+-(.*)\\.jar"))
        .as(where)
        .containsExactly(tested.version());
    assertThat(versionsOf(jars, "jackson-.*-(\\d+\\.\\d+)[\\d.]*\\.jar")).as(where).hasSize(1);
    assertThat(versionsOf(jars, ".*-projection-.*_[\\d.]+-(.*)\\.jar"))
        .as(where)
        .isSubsetOf(tested.projections().stream().toList());
  }

  private static List<String> versionsOf(List<Path> jars, String regex) {
    return jars.stream()
        .map(jar -> Pattern.compile(regex).matcher(jar.getFileName().toString()))
        .filter(Matcher::matches)
        .map(matcher -> matcher.group(1))
        .distinct()
        .toList();
  }

  static List<Path> jars(Path root, TestedVersion tested) {
    String classPath = ProjectTree.read(root.resolve(tested.name()).resolve("jars"));
    return Stream.of(classPath.strip().split(File.pathSeparator)).map(Path::of).toList();
  }
}
