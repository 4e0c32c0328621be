package io.tidemark.jvm;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SeedsTest {
  private static final Pattern UNREPEATABLE_RANDOMNESS =
      Pattern.compile(
          "new \\w*(?<!Secure)Random\\((\\)|System\\.)|ThreadLocalRandom\\.|Math\\.random\\("
              + "|(?i:seed)\"?\\s*[=,]\\s*System\\.(nanoTime|currentTimeMillis)");

  @Test
  void no_test_takes_its_seed_from_the_clock_or_from_an_unseeded_generator() {
    List<Path> tests =
        ProjectTree.modules().stream()
            .flatMap(module -> module.files("src/test/java", ".java").stream())
            .filter(file -> !file.endsWith("Seeds.java") && !file.endsWith("SeedsTest.java"))
            .toList();

    assertThat(tests).isNotEmpty();
    assertThat(
            tests.stream()
                .filter(file -> UNREPEATABLE_RANDOMNESS.matcher(ProjectTree.read(file)).find()))
        .as("tests that must take their seed from Seeds, so that a run of CI can be repeated")
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "long seed = System.nanoTime();",
        "Long.getLong(\"tidemark.crash.seed\", System.nanoTime())",
        "new SplittableRandom().nextLong()",
        "new Random(System.currentTimeMillis())",
        "ThreadLocalRandom.current().nextInt(3)"
      })
  void the_search_finds_a_seed_that_cannot_be_repeated(String code) {
    assertThat(code).containsPattern(UNREPEATABLE_RANDOMNESS);
  }
}
