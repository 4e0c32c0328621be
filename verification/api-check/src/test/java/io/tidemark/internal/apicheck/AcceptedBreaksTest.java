package io.tidemark.internal.apicheck;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AcceptedBreaksTest {
  private static final String CHANGELOG =
      """
      # Changelog
      ## Unreleased
      ### Upgrade steps
      #### Rename `ask`
      Call `request` instead.
      #### Empty step
      <!-- A comment is no step. -->
      ### Features
      #### No step
      Some text.
      ## 0.1.0
      ### Upgrade steps
      #### Released step
      Some text.
      """;

  private static final Break SHOWN = Break.ofName("method Ref.ask()", "METHOD_REMOVED", "ask");
  private static final Break NOT_SHOWN = Break.ofName("method Ref.x()", "METHOD_REMOVED", "x");
  private static final Break SNIPPET = Break.documented("snippet README.md:5", "no such method");

  @Test
  void each_unlisted_break_is_reported_with_the_line_to_add() {
    assertThat(problems("# A comment\n", SHOWN, NOT_SHOWN))
        .satisfiesExactly(
            first -> assertThat(first).endsWith(" method Ref.ask() -> HEADING"),
            second -> assertThat(second).endsWith(" method Ref.x() -> undocumented"));
  }

  @Test
  void one_upgrade_step_excuses_a_method_and_the_snippet_that_calls_it() {
    String list = "method Ref.ask() -> Rename `ask`\nsnippet README.md:5 -> Rename `ask`";

    assertThat(problems(list, SHOWN, SNIPPET)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"Missing step", "Empty step", "No step", "Released step", "Upgrade steps"})
  void a_heading_that_is_no_unreleased_upgrade_step_with_text_is_rejected(String heading) {
    assertThat(problems("method Ref.ask() -> " + heading, SHOWN))
        .singleElement()
        .asString()
        .contains("missing or empty");
  }

  @Test
  void only_a_name_that_no_guide_shows_can_be_listed_as_undocumented() {
    assertThat(problems("method Ref.x() -> undocumented", NOT_SHOWN)).isEmpty();
    assertThat(problems("method Ref.ask() -> undocumented", SHOWN)).hasSize(1);
    assertThat(problems("snippet README.md:5 -> undocumented", SNIPPET)).hasSize(1);
  }

  @Test
  void an_entry_that_matches_no_break_is_rejected() {
    assertThat(problems("method Ref.ask() -> Rename `ask`"))
        .singleElement()
        .asString()
        .contains("matches no break");
  }

  @Test
  void an_entry_without_a_step_excuses_nothing() {
    assertThat(problems("method Ref.ask()", SHOWN)).anyMatch(it -> it.startsWith("Broken"));
  }

  private static List<String> problems(String list, Break... breaks) {
    return new AcceptedBreaks(list, CHANGELOG, "ask"::equals).problemsWith(List.of(breaks));
  }
}
