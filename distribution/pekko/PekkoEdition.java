import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Generates the source tree of Tidemark for Apache Pekko from the sources for Akka, so that only
 * one code base has to be maintained. It renames packages, settings and dependencies with regular
 * expressions, and then copies in the files from {@code replace} and {@code add}.
 *
 * <p>Pekko 2 is not binary compatible with Pekko 1, so there are two editions, {@code pekko} and
 * {@code pekko2}. Each has a Maven group of its own, and a POM in {@code versions}.
 *
 * <p>Run it with {@code java distribution/pekko/PekkoEdition.java EDITION [SOURCES [TARGET]]}. By
 * default, it reads the current directory and writes to {@code target/EDITION}. It preserves line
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

  /** Files that are copied unchanged, because they contain data that Akka wrote. */
  private static final Pattern KEPT = Pattern.compile(".*/resources/formats/.*");

  /** The parts of a page that are copied unchanged, because they compare the editions. */
  private static final Pattern KEPT_TEXT =
      Pattern.compile("<!-- not translated -->.*?<!-- /not translated -->", Pattern.DOTALL);

  /** The texts that are left out, because they are about Akka alone. */
  private static final Pattern OMITTED =
      Pattern.compile("<!-- akka -->.*?<!-- /akka -->", Pattern.DOTALL);

  /** The code that needs what Akka and Pekko 2 have, but Pekko 1 lacks. */
  private static final Pattern OMITTED_ON_PEKKO_1 =
      Pattern.compile("<!-- not pekko 1 -->.*?<!-- /not pekko 1 -->", Pattern.DOTALL);

  /** Pekko 2's remoting does not start without this option, which its library Agrona needs. */
  private static final String OPENS = "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED";

  private record Rule(Pattern files, Pattern akka, String pekko) {
    Rule(String akka, String pekko) {
      this(".*", akka, pekko);
    }

    Rule(String files, String akka, String pekko) {
      this(Pattern.compile(files), Pattern.compile(akka, Pattern.MULTILINE), pekko);
    }
  }

  /** Returns the rules that put in the edition's versions and its Maven group. */
  private List<Rule> rulesOfDependencies() {
    return List.of(
        versionRule("projection-\\w+", "pekko.projection.version"),
        versionRule("bom|serialization-jackson", "pekko.version"),
        versionRule("management", "pekko.management.version"),
        versionRule("http[\\w-]*", "pekko.http.version"),
        new Rule("(val AkkaVersion = \")[\\d.]+", "$1" + properties.get("pekko.version")),
        new Rule(
            "<groupId>io\\.tidemark</groupId>", "<groupId>io.tidemark." + edition + "</groupId>"),
        // The dependencies of sbt and Gradle.
        new Rule("\"io\\.tidemark(?=\" %|:tidemark-)", "\"io.tidemark." + edition));
  }

  /** Returns the rule that replaces the import of Pekko's BOM by the modules that it manages. */
  private static Rule listingRule(String modules) {
    return new Rule(
        "distribution/bom/pom\\.xml",
        "^( +<dependency>\\s*<groupId>.*\\s*<artifactId>akka-)bom(_.*\\s*<version>.*\\n)(?:.*\\n){2}(.*\\n)",
        modules.strip().replaceAll("(\\S+)\\s*", "\\$1$1\\$2\\$3"));
  }

  private Rule versionRule(String artifacts, String property) {
    return new Rule(
        "(akka-(?:" + artifacts + ")_2\\.13(?::|</artifactId>\\s*<version>))[\\d.]+",
        "$1" + properties.get(property));
  }

  /** Applied in this order, after the rules of the dependencies. */
  private static final List<Rule> RULES =
      List.of(
          new Rule(
              "akka-stream-kafka_2\\.13:\\S+ (org.apache.kafka:kafka-clients):[\\d.]+",
              "pekko-connectors-kafka_2.13:1.1.0 $1:3.8.0"),
          // The translated imports are not in alphabetical order.
          new Rule("pom\\.xml", "(<spotless\\.check\\.skip>)[^<]*", "$1true"),
          // Pekko needs version 2 of SLF4J.
          new Rule("SLF4J 1\\.7", "SLF4J 2"),
          new Rule(
              "https://doc\\.akka\\.io/docs/akka-(projection|management)/([\\d.]+|current)/",
              "https://pekko.apache.org/docs/pekko-$1/current/"),
          new Rule("com\\.(typesafe|lightbend)\\.akka(\\.management)?", "org.apache.pekko"),
          // Matches qualified class names. Other dotted names are settings, whose prefix is just
          // "pekko".
          new Rule("\\bakka(?=(\\.[a-z]\\w*)*(\\n +)?\\.[A-Z])", "org.apache.pekko"),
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
          new Rule("-Xlint:all,", "$0-deprecation,"),
          new Rule(
              "ReceiveTimeout\\.getInstance\\(\\)",
              "new ReceiveTimeout(scala.concurrent.duration.Duration.Zero())"),
          new Rule("^import .*\\.ScalaActorRef;| implements ScalaActorRef", ""),
          // Projections have no release for Pekko 2.
          new Rule(
              "extensions/projection/pom\\.xml",
              "<properties>",
              "$0<maven.deploy.skip>true</maven.deploy.skip>"),
          new Rule(
              "distribution/bom/pom\\.xml",
              "<dependency>\\s*<groupId>.*\\s*<artifactId>\\w+-projection.*\\s*<version>.*\\s*</dependency>",
              ""),
          // The other rules give the option to each JVM that starts an actor system.
          new Rule("<argLine>", "$0" + OPENS + " "),
          new Rule(
              "examples/.*/pom\\.xml",
              "(?s)<properties>(?!.*<argLine>)",
              "$0<argLine>" + OPENS + "</argLine>"),
          new Rule("<jvmFlags>", "$0<jvmFlag>" + OPENS + "</jvmFlag>"),
          new Rule(
              "(.*/)?tidemark|verification/benchmarks/run",
              "^ *(local )?options=\\(",
              "$0" + OPENS + " "),
          new Rule(".*\\.md|.*/Dockerfile", "(^|&& )java (?=-)", "$0" + OPENS + " "),
          new Rule("examples/.*/run", "^exec \"\\$java\" ", "$0" + OPENS + " "),
          new Rule(
              ".*\\.java|.*/Dockerfile",
              "(?<!\\()\"(-Dsun\\.misc\\.unsafe\\.memory\\.|--sun-misc-unsafe-memory-)access=allow\"",
              "$0, \"" + OPENS + "\""),
          new Rule(
              ".*\\.java",
              "new ProcessBuilder\\((JAVA(?=,)|\\s+Path\\.of\\(.*\"java\"\\)\\.toString\\(\\))|List\\.of\\(JAVA(?=\\))",
              "$0, \"" + OPENS + "\""),
          new Rule(
              ".*\\.java",
              "command\\.add\\((Path\\.of\\(.*\"bin\", \"java\"\\).*|\"--enable-native-access=.*);",
              "$0 command.add(\"" + OPENS + "\");"));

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
              "Put this version into a property akka.….version, and add Pekko's version to the POMs"
                  + " in distribution/pekko/versions."),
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

  private final String edition;
  private final Path sources;

  /** The edition's POM in {@code versions}. */
  private final String versions;

  /** The properties of the main POM that have other values in this edition. */
  private final Map<String, String> properties = new TreeMap<>();

  private final List<Rule> rules = new ArrayList<>();
  private final Map<String, byte[]> files = new TreeMap<>();
  private final List<String> problems = new ArrayList<>();

  private PekkoEdition(String edition, Path sources) throws IOException {
    this.edition = edition;
    this.sources = sources;
    versions = Files.readString(sources.resolve(HOME + "/versions/" + edition + "/pom.xml"));
    Pattern.compile("<([\\w.-]+\\.version)>([^<]+)")
        .matcher(versions)
        .results()
        .forEach(property -> properties.put(property.group(1), property.group(2)));
    rules.addAll(rulesOfDependencies());
    Pattern.compile("<bom\\.modules>([^<]+)")
        .matcher(versions)
        .results()
        .forEach(modules -> rules.add(listingRule(modules.group(1))));
    rules.addAll(RULES);
    if (isForPekko2()) {
      rules.addAll(RULES_OF_PEKKO_2);
    }
  }

  private boolean isForPekko2() {
    return edition.equals("pekko2");
  }

  public static void main(String[] args) throws IOException {
    if (args.length == 0 || args.length > 3 || !args[0].matches("pekko2?")) {
      System.err.println("usage: java PekkoEdition.java (pekko2 | pekko) [SOURCES [TARGET]]");
      System.exit(2);
    }
    Path sources = Path.of(args.length > 1 ? args[1] : "").toAbsolutePath().normalize();
    Path target = args.length > 2 ? Path.of(args[2]) : sources.resolve("target/" + args[0]);
    PekkoEdition edition = new PekkoEdition(args[0], sources);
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
    String text = omit(OMITTED, new String(content, UTF_8));
    if (!isForPekko2()) {
      text = omit(OMITTED_ON_PEKKO_1, text);
    }
    check(path, omit(KEPT_TEXT, text));
    Iterator<MatchResult> keptTexts = KEPT_TEXT.matcher(text).results().iterator();
    for (Rule rule : rules) {
      if (rule.files().matcher(path).matches()) {
        text = rule.akka().matcher(text).replaceAll(rule.pekko());
      }
    }
    text =
        KEPT_TEXT.matcher(text).replaceAll(_ -> Matcher.quoteReplacement(keptTexts.next().group()));
    if (path.equals("pom.xml")) {
      String profile = versions.replaceFirst("(?s).*<profiles>(.*)</profiles>.*|.*", "$1");
      text = withProperties(text).replace("</profiles>", profile + "</profiles>");
    }
    files.put(path.replace("Akka", "Pekko").replace("akka", "pekko"), text.getBytes(UTF_8));
  }

  private static String omit(Pattern blocks, String text) {
    return blocks
        .matcher(text)
        .replaceAll(block -> "\n".repeat((int) block.group().lines().count() - 1));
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
    Matcher used = Pattern.compile("<(pekko[\\w.-]*\\.version)>").matcher(pom);
    while (used.find()) {
      if (!properties.containsKey(used.group(1))) {
        problem("pom.xml", pom, used, "Add this property to the POMs in " + HOME + "/versions.");
      }
    }
    String text = pom;
    for (Map.Entry<String, String> property : properties.entrySet()) {
      String name = property.getKey();
      Matcher found = Pattern.compile("(<" + Pattern.quote(name) + ">)[^<]*").matcher(text);
      if (found.find()) {
        text = found.replaceFirst("$1" + property.getValue());
      } else {
        problems.add(
            "pom.xml: there is no property %s. Remove it from the POMs in %s/versions."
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
