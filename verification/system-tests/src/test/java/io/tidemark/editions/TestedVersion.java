package io.tidemark.editions;

import io.tidemark.jvm.ProjectTree;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * One row of the table of tested versions in docs/installing.md.
 *
 * @param toolkit "akka" or "pekko"
 * @param scala the binary version of Scala, "2.13" or "3"
 * @param projections the version of the toolkit's Projections, unless they are not tested
 */
record TestedVersion(String toolkit, String version, String scala, Optional<String> projections) {
  static List<TestedVersion> all() {
    return ProjectTree.read("docs/installing.md")
        .lines()
        .filter(line -> line.matches("\\| (Akka|Pekko) \\|.*"))
        .map(line -> ofCells(line.split("\\s*\\|\\s*")))
        .toList();
  }

  private static TestedVersion ofCells(String[] cells) {
    return new TestedVersion(
        cells[1].toLowerCase(Locale.ROOT),
        cells[2],
        cells[3].equals("2.13") ? "2.13" : "3",
        Optional.of(cells[5]).filter(cell -> !cell.equals("not tested")));
  }

  boolean isAkka() {
    return toolkit.equals("akka");
  }

  /** Returns the edition of Tidemark that runs on this version: "akka", "pekko" or "pekko2". */
  String edition() {
    return !isAkka() && version.startsWith("2.") ? "pekko2" : toolkit;
  }

  /** Returns the options that the guide tells users of this version to give to the JVM. */
  List<String> jvmOptions() {
    return edition().equals("pekko2")
        ? List.of("--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED")
        : List.of();
  }

  /** Returns a name that each build tool accepts for a project, such as "akka_2_6_21_for_2_13". */
  String name() {
    return (toolkit + "_" + version + "_for_" + scala).replace('.', '_');
  }

  /** Returns the toolkit's modules that a typical application has before it adds Tidemark. */
  List<Dependency> applicationModules() {
    return List.of(
        module("cluster-sharding-typed"),
        module("persistence-typed"),
        module("serialization-jackson"));
  }

  Dependency module(String name) {
    String group = isAkka() ? "com.typesafe.akka" : "org.apache.pekko";
    return new Dependency(group, toolkit + "-" + name + "_" + scala, version);
  }

  Optional<Dependency> projectionModule() {
    String group = isAkka() ? "com.lightbend.akka" : "org.apache.pekko";
    String artifact = toolkit + "-projection-eventsourced_" + scala;
    return projections.map(number -> new Dependency(group, artifact, number));
  }

  Dependency tidemarkModule(String name) {
    boolean hasSuffix = scala.equals("3") || name.equals("scaladsl");
    return new Dependency(
        isAkka() ? "io.tidemark" : "io.tidemark." + edition(),
        "tidemark-" + name + (hasSuffix ? "_" + scala : ""),
        ProjectTree.read(".mvn/maven.config").split("-Drevision=")[1].split("\\s")[0]);
  }

  @Override
  public String toString() {
    return name();
  }

  /** An artifact, which can be written in the notation of each build tool. */
  record Dependency(String group, String artifact, String version) {
    String forMaven() {
      return "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>"
          .formatted(group, artifact, version);
    }

    String forSbt() {
      return "\"%s\" %% \"%s\" %% \"%s\"".formatted(group, artifact, version);
    }

    String forGradle() {
      return "'%s:%s:%s'".formatted(group, artifact, version);
    }
  }
}
