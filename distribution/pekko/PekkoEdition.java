import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Map.entry;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Generates the source tree of Tidemark for Apache Pekko from the sources for Akka, so that only
 * one code base has to be maintained. It renames packages, settings and dependencies with regular
 * expressions, and then copies in the files from {@code replace} and {@code add}.
 *
 * <p>Run it with {@code java distribution/pekko/PekkoEdition.java [SOURCES [TARGET]]}. By default, it
 * reads the current directory and writes to {@code target/pekko}. Translation preserves line
 * numbers, so stack traces also match the original sources. If a text cannot be translated, the
 * program says what to change, and writes nothing.
 */
public final class PekkoEdition {
  private static final String HOME = "distribution/pekko";

  /**
   * The names of directories that are left out. "pekko" has this generator and "editions" its test.
   * The tests in "hosts" use the versions of Play and Jackson that fit Akka, and those in "ci" test
   * the scripts in ".ci". "api-check" compares the sources with a released commit for Akka.
   */
  private static final Set<String> SKIPPED =
      Set.of(".ci", ".git", ".github", ".idea", ".settings", "target",
          "pekko", "editions", "hosts", "ci", "api-check");

  /**
   * Files that are copied unchanged, because they describe Akka or contain data that Akka wrote.
   */
  private static final Pattern KEPT =
      Pattern.compile(
          "docs/(how-to/pekko\\.md|reference/versions\\.md)|.*/resources/formats/.*");

  /** The texts that are left out, because they are about Akka alone. */
  private static final Pattern OMITTED =
      Pattern.compile("<!-- akka -->.*?<!-- /akka -->", Pattern.DOTALL);

  /** One build runs on all versions 1.x. Pekko 2 needs a build of its own. */
  private static final String VERSION = System.getProperty("pekko.version", "1.7.0");

  private static final String PROJECTION_VERSION = "1.0.0";

  /** The properties of the main pom.xml that have other values. */
  private static final Map<String, String> PROPERTIES =
      new TreeMap<>(
          Map.ofEntries(
              entry("akka.version", VERSION),
              entry("akka.oldest.version", VERSION.startsWith("1.") ? "1.0.3" : VERSION),
              entry("jackson.oldest.version", "2.14.3"),
              entry("akka.scala.version", "2.13.18"),
              entry("akka.tck.version", VERSION),
              entry("akka.multi-node.version", "1.4.0"),
              entry("akka.projection.version", PROJECTION_VERSION),
              entry("akka.projection.oldest.version", PROJECTION_VERSION),
              entry("akka.management.version", "1.1.1"),
              // The translated imports are not in alphabetical order.
              entry("spotless.check.skip", "true")));

  private record Rule(Pattern akka, String pekko) {
    Rule(String akka, String pekko) {
      this(Pattern.compile(akka, Pattern.MULTILINE), pekko);
    }
  }

  /** Applied in this order. */
  private static final List<Rule> RULES =
      List.of(
          new Rule(
              "(akka-projection-\\w+_2\\.13</artifactId>\\s*<version>)[\\d.]+",
              "$1" + PROJECTION_VERSION),
          new Rule(
              "(akka-(?:bom|serialization-jackson)_2\\.13</artifactId>\\s*<version>)[\\d.]+",
              "$1" + VERSION),
          new Rule(
              "(akka-management_2\\.13(:|</artifactId>\\s*<version>))[\\d.]+",
              "$1" + PROPERTIES.get("akka.management.version")),
          new Rule(
              "akka-stream-kafka_2\\.13:\\S+ (org.apache.kafka:kafka-clients):[\\d.]+",
              "pekko-connectors-kafka_2.13:1.1.0 $1:3.8.0"),
          // Pekko needs version 2 of SLF4J.
          new Rule("SLF4J 1\\.7", "SLF4J 2"),
          new Rule(
              "https://doc\\.akka\\.io/docs/akka-(projection|management)/([\\d.]+|current)/",
              "https://pekko.apache.org/docs/pekko-$1/current/"),
          new Rule("com\\.(typesafe|lightbend)\\.akka(\\.management)?", "org.apache.pekko"),
          new Rule("<groupId>io\\.tidemark</groupId>", "<groupId>io.tidemark.pekko</groupId>"),
          // The dependencies of sbt and Gradle.
          new Rule("\"io\\.tidemark(?=\" %|:tidemark-)", "\"io.tidemark.pekko"),
          new Rule("(val AkkaVersion = \")[\\d.]+", "$1" + VERSION),
          // Matches qualified class names. Other dotted names are settings, whose prefix is just
          // "pekko".
          new Rule("\\bakka(?=(\\.[a-z]\\w*)*\\.[A-Z])", "org.apache.pekko"),
          new Rule("^import (static )?akka\\.", "import $1org.apache.pekko."),
          new Rule("(getLogger\\(\"|<logger name=\")akka\\b", "$1org.apache.pekko"),
          new Rule("\"akka\\.\"", "\"org.apache.pekko.\""),
          new Rule("Alpakka", "Pekko Connectors"),
          new Rule("\\b([Aa])n (?=Akka|Pekko)", "$1 "),
          new Rule("AKKA", "PEKKO"),
          new Rule("Akka", "Pekko"),
          // The file for migrations keeps its name.
          new Rule("(?<!tidemark-from-)akka(?!#)", "pekko"));

  private static final List<Rule> RULES_OF_PEKKO_2 =
      List.of(
          // The methods of a persistence plugin return Java's stage instead of Scala's future.
          new Rule(
              "^( +)public Future<(.+)> (do\\w*Async\\w*\\([^{]*\\{)((?s:.*?))^\\1}",
              "$1public java.util.concurrent.CompletionStage<$2> $3"
                  + " java.util.function.Supplier<Future<$2>> body = () -> {$4"
                  + "$1}; return scala.jdk.javaapi.FutureConverters.asJava(body.get()); }"),
          // Akka lacks the replacements of the methods that it deprecates.
          new Rule("-Xlint:all,", "$0-deprecation,"));

  private record Trap(Pattern files, Pattern text, String advice) {
    Trap(String files, String text, String advice) {
      this(Pattern.compile(files), Pattern.compile(text), advice);
    }
  }

  private static final List<Trap> TRAPS =
      List.of(
          new Trap(
              ".*\\.java",
              "\\b(completed|failed)Stage\\b",
              "Pekko's streams fail on such a stage. Write completedFuture or failedFuture."),
          new Trap(
              "pom\\.xml",
              "akka-[\\w-]+_\\$\\{scala\\.binary}</artifactId>\\s*<version>\\d[^<]*",
              "Put this version into a property akka.….version, and add Pekko's version to PROPERTIES"
                  + " in distribution/pekko."),
          new Trap(
              ".*/src/main/.*\\.java",
              "\"akka://",
              "Pekko's protocol has another name. Use system.address().protocol()."),
          new Trap(
              ".*",
              "\\bAkka( [A-Z]\\w+)?\\W{1,3}\\d+\\.\\d+",
              "Pekko has other versions than Akka. Leave the number out, or write <!-- akka -->"
                  + " before and <!-- /akka --> after a text that is only about Akka."),
          new Trap(
              ".*",
              // A further dotted name belongs to a class or a setting of Akka I/O.
              "\\bakka\\.io\\b(?!\\.\\w|/docs/akka-(projection|management)/)",
              "This page is about Akka. Add a rule with Pekko's page to "
                  + HOME
                  + ", or write"
                  + " <!-- akka --> before and <!-- /akka --> after a text that is only about Akka."));

  private final Path sources;
  private final Map<String, byte[]> files = new TreeMap<>();
  private final List<String> problems = new ArrayList<>();

  private PekkoEdition(Path sources) {
    this.sources = sources;
  }

  public static void main(String[] args) throws IOException {
    Path sources = Path.of(args.length > 0 ? args[0] : "").toAbsolutePath().normalize();
    Path target = args.length > 1 ? Path.of(args[1]) : sources.resolve("target/pekko");
    PekkoEdition edition = new PekkoEdition(sources);
    edition.read(sources, edition::translate);
    edition.read(sources.resolve(HOME + "/replace"), edition::replace);
    edition.read(sources.resolve(HOME + "/add"), edition.files::put);
    if (!edition.problems.isEmpty()) {
      edition.problems.forEach(System.err::println);
      System.err.printf(
          "%nTidemark for Apache Pekko is made from these sources. %s places do not translate, so"
              + " nothing was written.%n",
          edition.problems.size());
      System.exit(1);
    }
    edition.write(target);
    System.out.println("Wrote Tidemark for Apache Pekko to " + target);
  }

  private interface Reader {
    void take(String path, byte[] content) throws IOException;
  }

  private void read(Path root, Reader reader) throws IOException {
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            return !directory.equals(root) && SKIPPED.contains(directory.getFileName().toString())
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            // In a second work tree of Git, .git is a file.
            if (!file.endsWith(".git")) {
              reader.take(
                  root.relativize(file).toString().replace('\\', '/'), Files.readAllBytes(file));
            }
            return FileVisitResult.CONTINUE;
          }
        });
  }

  private void replace(String path, byte[] content) {
    if (files.put(path, content) == null) {
      problems.add(
          "%s/replace/%s: there is no such file in the sources. If it was moved, move this one, too."
              .formatted(HOME, path));
    }
  }

  private void translate(String path, byte[] content) {
    if (KEPT.matcher(path).matches() || isBinary(content)) {
      files.put(path, content);
      return;
    }
    String text =
        OMITTED
            .matcher(new String(content, UTF_8))
            .replaceAll(block -> "\n".repeat((int) block.group().lines().count() - 1));
    check(path, text);
    if (path.equals("pom.xml")) {
      text = withProperties(text);
    }
    text = apply(RULES, text);
    if (!VERSION.startsWith("1.")) {
      text = apply(RULES_OF_PEKKO_2, text);
    }
    files.put(path.replace("Akka", "Pekko").replace("akka", "pekko"), text.getBytes(UTF_8));
  }

  private static String apply(List<Rule> rules, String source) {
    String text = source;
    for (Rule rule : rules) {
      text = rule.akka().matcher(text).replaceAll(rule.pekko());
    }
    return text;
  }

  private static boolean isBinary(byte[] content) {
    for (byte one : content) {
      if (one == 0) {
        return true;
      }
    }
    return false;
  }

  private void check(String path, String text) {
    for (Trap trap : TRAPS) {
      if (trap.files().matcher(path).matches()) {
        Matcher found = trap.text().matcher(text);
        while (found.find()) {
          problem(path, text, found, trap.advice());
        }
      }
    }
  }

  private void problem(String path, String text, Matcher found, String advice) {
    long line = text.substring(0, found.start()).chars().filter(it -> it == '\n').count() + 1;
    problems.add("%s:%s: %s%n    %s".formatted(path, line, found.group(), advice));
  }

  private String withProperties(String pom) {
    Matcher versions = Pattern.compile("<(akka[\\w.-]*\\.version)>").matcher(pom);
    while (versions.find()) {
      if (!PROPERTIES.containsKey(versions.group(1))) {
        problem("pom.xml", pom, versions, "Add Pekko's version to PROPERTIES in " + HOME + ".");
      }
    }
    String text = pom;
    for (Map.Entry<String, String> property : PROPERTIES.entrySet()) {
      String name = property.getKey();
      Matcher found = Pattern.compile("(<" + Pattern.quote(name) + ">)[^<]*").matcher(text);
      if (found.find()) {
        text = found.replaceFirst("$1" + property.getValue());
      } else {
        problems.add(
            "pom.xml: there is no property %s. Remove it from PROPERTIES in %s."
                .formatted(name, HOME));
      }
    }
    return text;
  }

  /** Leaves unchanged files alone, so that the next build compiles only what has changed. */
  private void write(Path target) throws IOException {
    Files.createDirectories(target);
    read(
        target,
        (path, content) -> {
          if (!files.containsKey(path)) {
            Files.delete(target.resolve(path));
          }
        });
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      Path path = target.resolve(file.getKey());
      if (!Files.exists(path) || !Arrays.equals(Files.readAllBytes(path), file.getValue())) {
        Files.createDirectories(path.getParent());
        Files.write(path, file.getValue());
      }
      if (Files.isExecutable(sources.resolve(file.getKey()))) {
        path.toFile().setExecutable(true);
      }
    }
  }
}
