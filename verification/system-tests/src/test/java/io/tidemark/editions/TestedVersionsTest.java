package io.tidemark.editions;

import static io.tidemark.editions.InstalledEditions.assertHasRun;
import static io.tidemark.editions.InstalledEditions.isInstalled;
import static io.tidemark.editions.InstalledEditions.write;
import static io.tidemark.editions.ResolvedJars.assertNotMixed;
import static io.tidemark.editions.ResolvedJars.jars;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.editions.TestedVersion.Dependency;
import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Uses the published modules on each version of Akka and Pekko that the documentation lists as
 * tested. sbt resolves the class paths, so they also have the oldest Jackson that an application of
 * that version can get.
 */
@Tag("long")
@Tag("tested-versions")
class TestedVersionsTest {
  private static final String VERSIONS = "io.tidemark.editions.TestedVersion#all";

  /** The classes that use newer features of Akka, and only where these features exist. */
  private static final List<String> GUARDED_ON_AKKA_2_6 =
      List.of(
          "ReadJournalFactory$NewerJavaQueries",
          "ReadJournalFactory$NewerScalaQueries",
          "EventEnvelopeFactory",
          "ArteryNetworkPartitions");

  /**
   * The uses of a newer Jackson that never run on an older one. Our class asks JacksonVersion
   * first. The other is Kafka's class for unsigned tokens, which the Kafka port does not use.
   */
  private static final String GUARDED_USES_OF_JACKSON =
      ".*/(JsonFormatRunner|OAuthBearerUnsecuredJws)\\.class.*com\\.fasterxml\\..*";

  @TempDir private static Path work;
  private static InstalledEditions editions;

  @BeforeAll
  static void install() throws Exception {
    assumeTrue(isInstalled("sbt"), "it needs sbt on the PATH");
    editions = new InstalledEditions(work);
    resolveEachVersionWithSbt();
  }

  @ParameterizedTest
  @MethodSource(VERSIONS)
  void sbt_keeps_an_applications_dependency_versions_when_tidemark_is_added(TestedVersion tested) {
    assertNotMixed(work.resolve("versions-sbt"), tested);
  }

  @ParameterizedTest
  @MethodSource(VERSIONS)
  void all_published_classes_link_against_each_tested_version(TestedVersion tested)
      throws IOException {
    List<String> guarded = tested.version().startsWith("2.6.") ? GUARDED_ON_AKKA_2_6 : List.of();

    List<String> problems = LinkageCheck.problemsOf(jars(work.resolve("versions-sbt"), tested));

    assertThat(problems)
        .filteredOn(problem -> !problem.matches(GUARDED_USES_OF_JACKSON))
        .filteredOn(problem -> guarded.stream().noneMatch(problem::contains))
        .isEmpty();
    // These findings show that the check can fail.
    guarded.forEach(name -> assertThat(problems).anyMatch(problem -> problem.contains(name)));
  }

  @ParameterizedTest
  @MethodSource(VERSIONS)
  void a_query_a_durable_state_and_a_projection_run_on_each_tested_version(TestedVersion tested)
      throws Exception {
    boolean projects = tested.projections().isPresent();
    String main = projects ? "ProjectingApplication" : "Application";

    String output = editions.compileAndRun(work.resolve("versions-sbt"), tested, main);

    assertHasRun(output, tested.version());
    if (projects) {
      assertThat(output)
          .contains("Projected: Deposit[account=anna, amount=5]", "Offset: JournalOffset");
    }
  }

  /** Adds all of Tidemark's modules to a typical application of each version, in one run of sbt. */
  private static void resolveEachVersionWithSbt() throws Exception {
    StringBuilder build =
        new StringBuilder("val jars = taskKey[Unit](\"Writes the class path\")\n");
    for (TestedVersion tested : TestedVersion.all()) {
      List<Dependency> dependencies = new ArrayList<>(tested.applicationModules());
      tested.projectionModule().ifPresent(dependencies::add);
      ProjectTree.publishedModules().stream()
          .map(ProjectTree.Module::name)
          .filter(name -> !name.equals("bom") && !name.equals("tools"))
          .filter(name -> !name.equals("projection") || tested.projections().isPresent())
          .forEach(name -> dependencies.add(tested.tidemarkModule(name)));
      build.append(
          """
          lazy val %s = project.settings(
            scalaVersion := "%s",
            resolvers += Resolver.mavenLocal,
            libraryDependencies ++= Seq(%s),
            jars := IO.write(baseDirectory.value / "jars", (Runtime / managedClasspath).value.files.absString))
          """
              .formatted(
                  tested.name(),
                  tested.scala().equals("3") ? "3.3.7" : "2.13.18",
                  dependencies.stream().map(Dependency::forSbt).collect(joining(", "))));
    }
    write(work.resolve("versions-sbt/build.sbt"), build.toString());
    editions.runSbt(work.resolve("versions-sbt"), "jars");
  }
}
