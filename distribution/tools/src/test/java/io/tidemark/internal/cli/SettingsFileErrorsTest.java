package io.tidemark.internal.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A typo in the file of {@code --config} is reported without the secret in that line. */
class SettingsFileErrorsTest {
  private static final String SECRET = "0123456789abcdefSECRET0123456789";

  @TempDir private Path dir;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "tidemark.security.login \"ada:%s\"\n",
        "tidemark.security.login = ada:%s\n",
        "tidemark.security.secret = %s@1\n",
        "tidemark.security.secret = %s=\n",
        "tidemark.security.secret = \"%s\n",
        "%s"
      })
  void a_syntax_error_names_the_file_and_the_line_but_not_the_secret(String line)
      throws IOException {
    assertThat(errorsFor("# Credentials\n" + line.formatted(SECRET)))
        .allSatisfy(
            error ->
                assertThat(error)
                    .containsPattern("typo.conf: [23]: invalid HOCON")
                    .doesNotContain("SECRET"));
  }

  @Test
  void an_unresolved_substitution_is_named() throws IOException {
    assertThat(errorsFor("tidemark.security.secret = ${MISSING_VARIABLE}"))
        .allSatisfy(error -> assertThat(error).contains("MISSING_VARIABLE"));
  }

  /** Returns what a node and a client print. Both fail before they use their address. */
  private List<String> errorsFor(String settings) throws IOException {
    String config = "--config=" + Files.writeString(dir.resolve("typo.conf"), settings);
    return List.of(
        errorOf("node", config, "--id=1", "--dir=" + dir, "--port=1", "--seed=127.0.0.1:1"),
        errorOf("topics", "list", config, "--bootstrap=127.0.0.1:1"));
  }

  private static String errorOf(String... arguments) {
    PrintStream original = System.err;
    var error = new ByteArrayOutputStream();
    System.setErr(new PrintStream(error, true, UTF_8));
    try {
      assertThat(Main.execute(arguments)).isNotZero();
    } finally {
      System.setErr(original);
    }
    return error.toString(UTF_8);
  }
}
