package io.tidemark.management.internal.status.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.invariant.Invariant;
import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Operators search the troubleshooting page for the code that they see, so the page must keep up
 * when a problem kind or an error code is added or renamed.
 */
class TroubleshootingPageTest {
  private static final Path PAGE = ProjectTree.path("docs/troubleshooting.md");
  private static final Pattern CODE = Pattern.compile("`([A-Z_]{4,})`");
  private static final int FIRST_TIDEMARK_ERROR_CODE = 1_000;

  @Test
  void the_page_explains_each_kind_of_problem() throws IOException {
    assertThat(codesOnPage()).containsAll(namesOf(Stream.of(Problem.Kind.values())));
  }

  @Test
  void the_page_explains_each_error_code_that_kafka_does_not_have() throws IOException {
    Stream<ErrorCode> errors =
        Stream.of(ErrorCode.values())
            .filter(error -> error.code() >= FIRST_TIDEMARK_ERROR_CODE)
            // This code is used only between nodes, so no application sees it.
            .filter(error -> error != ErrorCode.SNAPSHOT_NEEDED);

    assertThat(codesOnPage()).containsAll(namesOf(errors));
  }

  @Test
  void each_code_on_the_page_exists() throws IOException {
    List<String> kinds = namesOf(Stream.of(Problem.Kind.values()));
    List<String> invariants = namesOf(Stream.of(Invariant.values()));

    assertThat(codesOnPage())
        .filteredOn(code -> !kinds.contains(code) && !invariants.contains(code))
        .isSubsetOf(namesOf(Stream.of(ErrorCode.values())));
  }

  private static List<String> codesOnPage() throws IOException {
    return CODE.matcher(Files.readString(PAGE)).results().map(match -> match.group(1)).toList();
  }

  private static List<String> namesOf(Stream<? extends Enum<?>> constants) {
    return constants.map(Enum::name).toList();
  }
}
