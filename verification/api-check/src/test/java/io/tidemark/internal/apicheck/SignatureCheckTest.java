package io.tidemark.internal.apicheck;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("long")
class SignatureCheckTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          class A { public void a() {} }            | class A { public void b() {} }             | a
          class A { public void a() {} }            | class A { void a() {} }                    | a
          class A { public A(int x) {} }            | class A { public A(long x) {} }            | A
          interface A { List<String> a(); }         | interface A { List<Long> a(); }            | a
          interface A { void a(List<String> x); }   | interface A { void a(List<Long> x); }      | a
          interface A { void a(); }                 | interface A { void a() throws Exception; } | a
          interface A { void a(); }                 | interface A { void a(); void b(); }        | A
          interface A<T> {}                         | interface A<T, U> {}                       | A
          interface A extends RandomAccess {}       | interface A {}                             | A
          class A extends Random {}                 | class A {}                                 | A
          interface A { interface B {} }            | interface A {}                             | B
          enum A { X, Y }                           | enum A { X }                               | Y
          """)
  void a_change_that_breaks_applications_is_reported_with_the_word_that_a_guide_would_show(
      String released, String current, String searchWord) throws IOException {
    assertThat(breaks(released, current))
        .extracting(found -> found.searchWord().orElseThrow())
        .contains(searchWord);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          class A { void a() {} }           | class A { public void b() {} }
          class A { static class B {} }     | class A {}
          interface A { void a(); }         | interface A { void a(); default void b() {} }
          interface A { void a(); }         | interface A { void a(); static void b() {} }
          @DoNotInherit interface A {}      | @DoNotInherit interface A { void a(); }
          @DoNotInherit interface A {}      | @DoNotInherit interface A extends Runnable {}
          final class A {}                  | final class A implements Runnable { public void run() {} }
          enum A { X }                      | enum A { X, Y }
          sealed interface A { record B() implements A {} } | sealed interface A { record B() implements A {} record C() implements A {} }
          """)
  void a_change_that_breaks_no_application_is_not_reported(String released, String current)
      throws IOException {
    assertThat(breaks(released, current)).isEmpty();
  }

  private List<Break> breaks(String released, String current) throws IOException {
    return SignatureCheck.compare(build("released", released), build("current", current)).breaks();
  }

  private Build build(String name, String declaration) throws IOException {
    Path root = Files.createDirectories(folder.resolve(name));
    String imports = "package io.tidemark.sample; import akka.annotation.*; import java.util.*;";
    Path source = Files.writeString(root.resolve("A.java"), imports + " public " + declaration);
    String classes = root.resolve("classes").toString();
    Path jar = root.resolve("sample.jar");
    run("javac", "-proc:none", "-d", classes, source.toString());
    run("jar", "--create", "--file", jar.toString(), "-C", classes, ".");
    return new Build(root, List.of(jar), List.of());
  }

  private static void run(String tool, String... arguments) {
    assertThat(ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, arguments))
        .isZero();
  }
}
