package io.tidemark.internal.apicheck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.tidemark.internal.apicheck.Compilers.CompileError;
import io.tidemark.internal.apicheck.SourceIndex.Lines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnippetCompilationTest {
  private static final String SOURCE =
      """
      import removed.Internal;
      /**
       * onlyInJavadoc();
       */
      class Snippets {
        Internal fixture;
        void first() {
          "text".renamed();
        }
        void second() {
          Thread.sleep(1);
        }
      }
      """;

  @Test
  void each_part_of_a_snippet_is_found_regardless_of_white_space() {
    String snippet = "void first() { \"text\".renamed(); }\n// ...\nThread\n  .sleep(1);\n";

    assertThat(new SourceIndex(SOURCE).find(snippet))
        .contains(List.of(new Lines(7, 9), new Lines(11, 11)));
  }

  @Test
  void a_snippet_that_appears_only_in_javadoc_is_not_found() {
    assertThat(new SourceIndex(SOURCE).find("onlyInJavadoc();")).isEmpty();
  }

  @Test
  void a_removed_internal_class_does_not_hide_an_error_in_a_snippet(@TempDir Path folder)
      throws IOException {
    Path file = Files.writeString(folder.resolve("Snippets.java"), SOURCE);

    List<CompileError> errors =
        new Compilers(List.of(folder), folder).compileJava(List.of(file), List.of(folder));

    assertThat(errors).extracting(CompileError::line).contains(1L, 8L);
  }

  @Test
  void a_part_of_the_check_that_has_found_nothing_to_check_fails() {
    assertThatIllegalStateException().isThrownBy(() -> new Findings("snippets", 0, List.of()));
  }
}
