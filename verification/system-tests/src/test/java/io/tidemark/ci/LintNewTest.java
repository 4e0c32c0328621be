package io.tidemark.ci;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.ci.TinyRepository.Result;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code .ci/lint-new} with the real linters, on scripts that have known findings. */
@Tag("long")
@Tag("source-rules")
class LintNewTest {
  private static final String UNQUOTED_ARGUMENT = "#!/usr/bin/env bash\nls $1\n";
  private static final String UNUSED_IMPORT = "#!/usr/bin/env python3\nimport os\n";
  private static final String WITHOUT_TYPES =
      "#!/usr/bin/env python3\ndef double(number):\n    return 2 * number\n";

  private TinyRepository repository;

  @BeforeEach
  void releaseFilesWithFindings(@TempDir Path root) throws Exception {
    repository = new TinyRepository(root);
    repository.write("old-script", UNQUOTED_ARGUMENT);
    repository.write("old.py", UNUSED_IMPORT);
    repository.write(".ci/released.properties", "commit=" + repository.commit() + "\n");
  }

  @Test
  void an_old_file_is_not_linted_even_after_a_change_or_a_move() throws Exception {
    repository.output("echo 'import sys' >>old.py && git mv old-script moved-script");

    assertThat(repository.output(".ci/lint-new")).contains("0 shell scripts, 0 in Python");
  }

  @Test
  void all_findings_in_new_files_are_reported_but_tests_need_no_types() throws Exception {
    repository.write("new script", UNQUOTED_ARGUMENT + "echo another script\n");
    repository.write("tests/unused.py", UNUSED_IMPORT);
    repository.write("tests/exempt.py", WITHOUT_TYPES);
    repository.commit();
    repository.write("uncommitted", WITHOUT_TYPES);

    Result result = repository.run(".ci/lint-new");

    assertThat(result.exitCode()).isOne();
    assertThat(result.output())
        .contains("In new script line 2", "tests/unused.py:2", "uncommitted:2: error")
        .contains("which come from: mypy ruff shellcheck")
        .doesNotContain("exempt.py", "old-script", "old.py");
  }
}
