package io.tidemark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that no source file formats a number in the JVM's default locale.
 *
 * <p>In an Arabic locale, {@code %d} writes Arabic-Indic digits, which breaks file names, SQL and
 * settings. Write {@code %s} for a plain number, and pass {@code Locale.ROOT} for everything else.
 * The strict build finds other uses of the default locale with forbidden-apis, which cannot see
 * format strings.
 */
class DefaultLocaleTest {
  /** These files format all their texts with one method, which passes {@code Locale.ROOT}. */
  private static final Set<String> FORMATTED_ELSEWHERE =
      Set.of(
          "Svg.java",
          "ChaosChart.java",
          "NodeDiagnosis.java",
          "GroupKillTest.java",
          // Their method is EscapingPrinter.printf.
          "BackupCommand.java",
          "TextInspectionOutput.java",
          "EscapingTest.java");

  /** These files contain percent signs that are data, and not a format. */
  private static final Set<String> NOT_FORMATS =
      Set.of("PersistenceIdsTest.java", "RandomFields.java", "DefaultLocaleTest.java");

  private static final Pattern TOKEN =
      Pattern.compile(
          "(?s)/\\*.*?\\*/|//[^\\n]*|'\\\\?.'"
              + "|(?<literal>\"\"\".*?\"\"\"|\"(?:\\\\.|[^\"\\\\])*+\")"
              + "|(?<locale>\\bLocale\\.ROOT\\b)"
              + "|(?<end>;)");

  /** Also matches a literal that ends with the dot, before a precision that is computed. */
  private static final Pattern NUMBER_FORMAT =
      Pattern.compile("%(\\d+\\$|<)?[-+,(.\\d]*[df]|%,?\\.\"");

  @Test
  @Tag("long")
  @Tag("source-rules")
  void no_source_file_formats_a_number_in_the_default_locale() throws IOException {
    List<String> found = new ArrayList<>();
    List<Path> files = ProjectTree.allFiles(".java");
    for (Path file : files) {
      String name = file.getFileName().toString();
      if (!FORMATTED_ELSEWHERE.contains(name) && !NOT_FORMATS.contains(name)) {
        usesOfDefaultLocale(Files.readString(file)).forEach(use -> found.add(file + ": " + use));
      }
    }

    assertFalse(files.isEmpty(), "no source file was found");
    assertEquals(List.of(), found, "write %s for a plain number, or pass Locale.ROOT");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "String.format(\"%019d.seg\", offset);",
        "String.format(Locale.ROOT, \"%d\", port); \"port = %d\".formatted(port);",
        "(\"%,.\" + decimals + \"f\").formatted(value);",
        "out.printf(\"%.1f s\", seconds);"
      })
  void the_check_detects_a_number_format_without_a_locale(String code) {
    assertEquals(1, usesOfDefaultLocale(code).size());
  }

  @Test
  void the_check_ignores_number_formats_with_locale_root_or_in_comments() {
    String code = "/* %d */ String.format(Locale.ROOT, \"%,d; %.1f\", count, seconds);";

    assertTrue(usesOfDefaultLocale(code).isEmpty());
  }

  /** A number format counts unless {@code Locale.ROOT} comes before it in the same statement. */
  private static List<String> usesOfDefaultLocale(String code) {
    List<String> uses = new ArrayList<>();
    boolean statementHasLocale = false;
    Matcher token = TOKEN.matcher(code);
    while (token.find()) {
      if (token.group("end") != null) {
        statementHasLocale = false;
      } else if (token.group("locale") != null) {
        statementHasLocale = true;
      } else if (token.group("literal") != null
          && !statementHasLocale
          && NUMBER_FORMAT.matcher(token.group()).find()) {
        uses.add(token.group());
      }
    }
    return uses;
  }
}
