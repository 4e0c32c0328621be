package io.tidemark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The documentation shows only dependencies that CI builds, in projects without our parent POM. */
class DocDependenciesTest {
  @Test
  void
      each_maven_dependency_snippet_in_the_docs_appears_in_the_pom_of_an_example_or_test_application()
          throws IOException {
    List<List<String>> projects = new ArrayList<>();
    for (Path pom : projects()) {
      String xml = Files.readString(pom);
      projects.add(dependencies(xml));
      // The tutorial lets its reader turn a test dependency into an ordinary one.
      projects.add(dependencies(xml.replace("<scope>test</scope>", "")));
    }
    List<String> unbuilt = new ArrayList<>();
    int blocks = 0;

    for (Path page : pages()) {
      for (String block : find("(?s)```xml\\R.*?```", Files.readString(page))) {
        List<String> shown = dependencies(block);
        blocks += shown.isEmpty() ? 0 : 1;
        if (projects.stream().noneMatch(project -> project.containsAll(shown))) {
          unbuilt.add(page + ": " + shown);
        }
      }
    }

    assertThat(blocks).as("only " + blocks + " blocks").isGreaterThan(5);
    assertEquals(
        List.of(),
        unbuilt,
        "add these to one POM in examples or verification/system-tests/applications");
  }

  @Test
  void no_example_or_test_application_inherits_from_tidemarks_parent_pom() throws IOException {
    for (Path pom : projects()) {
      for (String parent : find("(?s)<parent>.*</parent>", Files.readString(pom))) {
        assertFalse(parent.contains("tidemark"), pom + " has " + parent);
      }
    }
  }

  @Test
  void snapshot_versions_in_docs_and_example_poms_match_the_build_version() throws IOException {
    List<String> version = find("(?<=-Drevision=)\\S+", ProjectTree.read(".mvn/maven.config"));

    for (Path file : Stream.concat(pages().stream(), projects().stream()).toList()) {
      for (String named : find("\\d+\\.\\d+\\.\\d+-SNAPSHOT", Files.readString(file))) {
        assertEquals(version, List.of(named), file.toString());
      }
    }
  }

  /** Without comments and spaces, and with the same group for both editions. */
  private static List<String> dependencies(String xml) {
    String plain = xml.replaceAll("(?s)<!--.*?-->|\\s|(?<=io\\.tidemark)\\.pekko2?", "");
    return find("<dependency>.*?</dependency>", plain);
  }

  private static List<String> find(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(MatchResult::group).toList();
  }

  private static List<Path> projects() throws IOException {
    List<Path> poms = new ArrayList<>(files("examples", 2, "pom.xml"));
    poms.addAll(files("verification/system-tests/applications", 2, "pom.xml"));
    return poms;
  }

  private static List<Path> pages() throws IOException {
    List<Path> pages = new ArrayList<>(files("", 1, ".md"));
    pages.addAll(files("docs", 2, ".md"));
    pages.addAll(files("examples", 2, ".md"));
    return pages;
  }

  private static List<Path> files(String folder, int depth, String end) throws IOException {
    try (Stream<Path> files = Files.walk(ProjectTree.path(folder), depth)) {
      return files.filter(file -> file.toString().endsWith(end)).toList();
    }
  }
}
