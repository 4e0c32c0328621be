package io.tidemark.editions;

import static io.tidemark.editions.InstalledEditions.assertHasRun;
import static io.tidemark.editions.InstalledEditions.isInstalled;
import static io.tidemark.editions.InstalledEditions.write;
import static io.tidemark.editions.ResolvedJars.assertNotMixed;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.editions.TestedVersion.Dependency;
import io.tidemark.jvm.ProjectTree;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Builds and runs an application with Maven, sbt and Gradle from the snippets of the guides, and
 * checks that these tools keep an application's own versions when it adds Tidemark.
 */
@Tag("long")
@Tag("build-tools")
class BuildToolsTest {
  private static final String INSTALL_GUIDE = "docs/installing.md";
  private static final String WRITE_CLASS_PATH =
      "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath";

  @TempDir private static Path work;
  private static InstalledEditions editions;

  @BeforeAll
  static void install() throws Exception {
    assumeTrue(isInstalled("sbt") && isInstalled("gradle"), "it needs sbt and gradle on the PATH");
    editions = new InstalledEditions(work);
  }

  @Test
  void the_maven_snippet_builds_an_application_that_runs_on_the_newest_versions() throws Exception {
    Path project = application("maven", "akka", "java/shop/Application.java");
    String compiler =
        """
        <properties><maven.compiler.release>25</maven.compiler.release></properties>
        """;
    write(project.resolve("pom.xml"), pom("shop", compiler + snippets(INSTALL_GUIDE, "Maven")));

    editions.run(project, "mvn", "-B", "-q", "compile", WRITE_CLASS_PATH, "-Dmdep.outputFile=jars");
    String classPath =
        "target/classes" + File.pathSeparator + ProjectTree.read(project.resolve("jars"));

    assertHasRun(editions.runJava(project, classPath, "shop.Application", List.of()), "2.8.5");
  }

  @Test
  void the_gradle_snippet_builds_an_application_that_runs_on_the_newest_versions()
      throws Exception {
    Path project = application("gradle", "akka", "java/shop/Application.java");
    write(project.resolve("settings.gradle.kts"), "");
    write(
        project.resolve("build.gradle.kts"),
        "plugins { application }\napplication { mainClass = \"shop.Application\" }\n"
            + snippets(INSTALL_GUIDE, "Gradle"));

    assertHasRun(editions.runGradle(project, "run"), "2.8.5");
  }

  @Test
  void the_sbt_snippet_builds_an_application_that_runs_on_the_newest_versions() throws Exception {
    Path project = application("sbt", "akka", "java/shop/Application.java");
    write(project.resolve("build.sbt"), snippets(INSTALL_GUIDE, "sbt") + "fork := true\n");

    assertHasRun(editions.runSbt(project, "run"), "2.8.5");
  }

  @Test
  void the_sbt_snippet_for_pekko_builds_an_application_in_scala_3_that_runs() throws Exception {
    Path project = application("scala-3", "pekko", "scala/shop/Application.scala");
    write(
        project.resolve("build.sbt"),
        snippets("docs/scala-and-pekko.md", "Scala 3") + "fork := true\n");

    assertHasRun(editions.runSbt(project, "run"), "1.1.3");
  }

  /**
   * By default, Maven installs a hard link to the jar in the clone. The next build would then
   * overwrite this module's installed jar with the one that lacks Kafka's classes, so {@code
   * .mvn/maven.config} makes Maven install a copy.
   */
  @Test
  void a_later_build_in_the_clone_does_not_change_an_installed_jar() throws Exception {
    Path jar = editions.installedJar("tidemark-kafka-protocol");
    Path asInstalled = Files.copy(jar, work.resolve("as-installed.jar"));

    editions.rebuild("extensions/kafka-protocol");

    assertThat(Files.mismatch(jar, asInstalled)).as("the first changed byte").isEqualTo(-1);
  }

  /** Tidemark comes first, which is the order in which its versions win a tie. */
  @Test
  void maven_keeps_an_applications_dependency_versions_when_tidemark_is_added_without_a_bom()
      throws Exception {
    Path root = work.resolve("versions-maven");
    StringBuilder modules = new StringBuilder();
    for (TestedVersion tested : TestedVersion.all()) {
      String dependencies =
          tested.tidemarkModule("entities").forMaven()
              + tested.applicationModules().stream().map(Dependency::forMaven).collect(joining());
      write(
          root.resolve(tested.name()).resolve("pom.xml"),
          pom(tested.name(), "<dependencies>" + dependencies + "</dependencies>"));
      modules.append("<module>" + tested.name() + "</module>");
    }
    write(
        root.resolve("pom.xml"),
        pom("all", "<packaging>pom</packaging><modules>" + modules + "</modules>"));

    editions.run(root, "mvn", "-B", "-q", WRITE_CLASS_PATH, "-Dmdep.outputFile=jars");

    TestedVersion.all().forEach(tested -> assertNotMixed(root, tested));
    // Maven also keeps the Jackson of this version's serializer, which is too old.
    TestedVersion oldest =
        TestedVersion.all().stream()
            .filter(it -> it.version().equals("2.6.21"))
            .findAny()
            .orElseThrow();
    assertThatThrownBy(() -> editions.compileAndRun(root, oldest, "Application"))
        .hasMessageContaining(
            "Tidemark needs Jackson 2.13 or later, but the class path has Jackson 2.11.4");
  }

  @Test
  void gradle_keeps_an_applications_dependency_versions_when_tidemark_is_added_without_a_bom()
      throws Exception {
    Path root = work.resolve("versions-gradle");
    for (TestedVersion tested : TestedVersion.all()) {
      write(
          root.resolve(tested.name()).resolve("build.gradle"),
          """
          plugins { id 'java' }
          repositories { mavenCentral(); mavenLocal() }
          dependencies { implementation %s, %s }
          configurations.all { exclude group: 'org.lz4' } // as in the guide
          tasks.register('jars') { doLast { file('jars').text = configurations.runtimeClasspath.asPath } }
          """
              .formatted(
                  tested.tidemarkModule("entities").forGradle(),
                  tested.applicationModules().stream()
                      .map(Dependency::forGradle)
                      .collect(joining(", "))));
    }
    write(
        root.resolve("settings.gradle"),
        TestedVersion.all().stream().map(it -> "include '" + it.name() + "'\n").collect(joining()));

    editions.runGradle(root, "jars");

    TestedVersion.all().forEach(tested -> assertNotMixed(root, tested));
  }

  /** Lays the application out as all three tools expect it. The paths are below src/main. */
  private static Path application(String name, String toolkit, String main) throws IOException {
    Path project = work.resolve(name);
    for (String path :
        List.of(main, "java/shop/JsonSerializable.java", "resources/application.conf")) {
      Path source = editions.applicationFile(toolkit, Path.of(path).getFileName().toString());
      write(project.resolve("src/main").resolve(path), Files.readString(source));
    }
    return project;
  }

  /** Returns all code blocks of a guide's section. */
  private static String snippets(String guide, String heading) {
    String section =
        ProjectTree.read(guide).split("(?m)^#+ " + heading + "$")[1].split("(?m)^#+ ")[0];
    return Pattern.compile("(?s)```\\w+\\R(.*?)```")
        .matcher(section)
        .results()
        .map(block -> block.group(1))
        .collect(joining("\n"));
  }

  private static String pom(String name, String content) {
    return """
    <project><modelVersion>4.0.0</modelVersion><groupId>shop</groupId><artifactId>%s</artifactId><version>1</version>
    %s
    </project>
    """
        .formatted(name, content);
  }
}
