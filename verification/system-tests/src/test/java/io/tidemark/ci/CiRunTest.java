package io.tidemark.ci;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.ci.TinyRepository.Result;
import io.tidemark.jvm.ProjectTree;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks which checks {@code .ci/run} runs, with stand-ins for the checks themselves. */
@Tag("long")
@Tag("source-rules")
class CiRunTest {
  private static final List<String> STAGES = List.of("static", "promises", "readme", "proofs");

  private TinyRepository repository;

  @BeforeEach
  void createRepository(@TempDir Path root) throws Exception {
    repository = new TinyRepository(root);
    defineChecks("");
  }

  @Test
  void every_run_has_the_same_checks_whatever_has_passed_before() throws Exception {
    List<String> expected = checksOf(STAGES);

    assertThat(checksIn(repository.output(".ci/run"))).isEqualTo(expected);
    assertThat(checksIn(repository.output(".ci/run"))).isEqualTo(expected);
  }

  @Test
  void a_stage_reports_all_its_failures_and_the_later_stages_do_not_run() throws Exception {
    defineChecks("check_links() { false; echo went on; }; check_site() { exit 3; }");

    Result result = repository.run(".ci/run");

    assertThat(result.exitCode()).isOne();
    assertThat(result.output())
        .doesNotContain("went on")
        .containsPattern("links .* FAILED with exit code 1")
        .containsPattern("site .* FAILED with exit code 3")
        .containsPattern("lint .* passed")
        .containsPattern("api .* NOT RUN")
        .endsWith("0 passed, 2 failed\n");
  }

  @Test
  void each_check_that_is_defined_belongs_to_exactly_one_stage_or_suite() throws Exception {
    List<String> listed =
        repository.output(".ci/run list").lines().flatMap(CiRunTest::checksInRow).toList();
    List<String> defined =
        Pattern.compile("(?m)^check_(\\w+)\\(")
            .matcher(ProjectTree.read(".ci/checks.sh"))
            .results()
            .map(match -> match.group(1).replace('_', '-'))
            .toList();

    assertThat(defined).isNotEmpty();
    assertThat(listed).doesNotHaveDuplicates().containsAll(defined);
  }

  @Test
  void a_tag_that_no_check_runs_fails_the_run() throws Exception {
    defineChecks("subject_tags() { echo forgotten; }");

    Result result = repository.run(".ci/run");

    assertThat(result.exitCode()).isOne();
    assertThat(result.output()).contains("No check runs the tests with the tag forgotten");
  }

  @Test
  void the_seed_changes_with_the_committed_files_and_with_nothing_else() throws Exception {
    defineChecks("check_links() { bash -c 'echo \"the check got $TIDEMARK_SEED\"'; }");
    repository.commit();
    String seed = repository.output(".ci/run seed");

    repository.commit();
    assertThat(repository.output("TIDEMARK_SEED=1 .ci/run links"))
        .contains("the check got " + seed);

    repository.write("README.md", "changed");
    repository.commit();
    assertThat(repository.output(".ci/run seed")).isNotEqualTo(seed);
  }

  @ParameterizedTest
  @ValueSource(strings = {".ci/api", ".ci/upgrade", ".ci/lint-new"})
  void a_comparison_fails_if_the_clone_lacks_the_released_commit(String script) throws Exception {
    Result result = repository.run(script);

    assertThat(result.exitCode()).isNotZero();
    assertThat(result.output()).contains("This clone lacks the released commit");
  }

  /** Replaces all checks by one that passes, except for those in the given shell code. */
  private void defineChecks(String functions) throws Exception {
    repository.write(
        ".ci/checks.sh",
        """
        source .ci/programs.sh
        mvn() { :; }
        run_tests() { :; }
        subject_tags() { :; }
        """
            + functions);
  }

  private List<String> checksOf(List<String> stages) throws Exception {
    return repository
        .output(".ci/run list")
        .lines()
        .filter(row -> stages.contains(row.split(" ")[0]))
        .flatMap(CiRunTest::checksInRow)
        .toList();
  }

  private static Stream<String> checksInRow(String row) {
    return Stream.of(row.split(" +")).skip(1);
  }

  /** Returns the checks that have begun, in their order. */
  private static List<String> checksIn(String output) {
    return output.lines().filter(it -> it.matches("=== \\S+")).map(it -> it.substring(4)).toList();
  }
}
