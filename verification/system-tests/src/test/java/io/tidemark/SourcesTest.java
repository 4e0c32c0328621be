package io.tidemark;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Rules for the main sources of the published modules. It reads sources, because class files do not
 * show the use of a constant, or an import for Javadoc.
 */
@Tag("long")
@Tag("source-rules")
class SourcesTest {
  private static final Pattern PACKAGE = Pattern.compile("^package ([\\w.]+);", Pattern.MULTILINE);
  private static final Pattern QUALIFIED =
      Pattern.compile("io\\.tidemark(\\.[a-z]\\w*)+\\.[A-Z]\\w*");
  private static final Pattern SIMPLE = Pattern.compile("(?<![\\w.])[A-Z]\\w*");
  private static final Pattern NESTED_OR_IMPORTED =
      Pattern.compile("\\b(?:class|interface|enum|record) (\\w+)|import [\\w. ]+\\.(\\w+);");
  private static final Pattern NOT_CODE =
      Pattern.compile(
          "(?s)/\\*.*?\\*/|//[^\\n]*|\"\"\".*?\"\"\"|\"(?:\\\\.|[^\"\\\\])*+\"|'\\\\?.'"
              // A sealed type and its subtypes must name each other.
              + "|\\bpermits [^{]*");

  private static final String SEARCH =
      "contains|includes|startsWith|endsWith|indexOf|match|matches";
  private static final Pattern TEST_OF_WORDING =
      Pattern.compile(
          // A search in a message, or a comparison of a message with a constant.
          "\\b(?:getMessage|message|reason|step|what|description|why|advice|summary|problem)[()]*\\s*\\.(?:(?:"
              + SEARCH
              + ")\\(|equals\\((?:\"|[\\w.]*[A-Z]{3}\\)))"
              // A comparison of any text with a phrase.
              + "|\\.(?:equals|"
              + SEARCH
              + ")\\(\\s*[\"'][^\"'\\n]*[a-z.,:] ");

  /** A source file; {@code code} is its text without comments and literals. */
  private record Source(
      String module, String pkg, String name, String text, String code, Set<String> uses) {
    static Source read(ProjectTree.Module module, Path file) throws IOException {
      String text = Files.readString(file);
      String pkg = PACKAGE.matcher(text).results().findFirst().orElseThrow().group(1);
      String name = pkg + "." + file.getFileName().toString().replace(".java", "");
      String code = NOT_CODE.matcher(text).replaceAll(" ");
      return new Source(module.name(), pkg, name, text, code, usesIn(code, pkg));
    }

    /** Returns the qualified names in the code. Those of its own package need not exist. */
    private static Set<String> usesIn(String code, String pkg) {
      Set<String> shadowed =
          NESTED_OR_IMPORTED
              .matcher(code)
              .results()
              .map(it -> it.group(1) != null ? it.group(1) : it.group(2))
              .collect(toSet());
      return Stream.concat(
              QUALIFIED.matcher(code).results().map(it -> it.group()),
              SIMPLE
                  .matcher(code)
                  .results()
                  .filter(it -> !shadowed.contains(it.group()))
                  .map(it -> pkg + "." + it.group()))
          .collect(toSet());
    }
  }

  private static final List<Source> SOURCES = new ArrayList<>();

  @BeforeAll
  static void readSources() throws IOException {
    for (ProjectTree.Module module : ProjectTree.publishedModules()) {
      for (Path file : module.files("src/main/java", ".java")) {
        SOURCES.add(Source.read(module, file));
      }
    }
    assertThat(SOURCES).isNotEmpty();
  }

  @Test
  void packages_have_no_dependency_cycle() {
    Map<String, Set<String>> uses = new HashMap<>();
    for (Source source : SOURCES) {
      source.uses().stream()
          .map(name -> name.substring(0, name.lastIndexOf('.')))
          .filter(pkg -> !pkg.equals(source.pkg()))
          .forEach(uses.computeIfAbsent(source.pkg(), pkg -> new HashSet<>())::add);
    }

    assertEquals(Set.of(), onCycles(uses));
  }

  @Test
  void source_files_have_no_dependency_cycle() {
    Map<String, Set<String>> uses = new HashMap<>();
    SOURCES.forEach(source -> uses.put(source.name(), source.uses()));

    assertEquals(Set.of(), onCycles(uses));
  }

  @Test
  void the_cycle_check_detects_a_dependency_cycle_of_length_three() {
    Map<String, Set<String>> uses =
        Map.of("a", Set.of("b"), "b", Set.of("c"), "c", Set.of("a", "d"), "e", Set.of("a"));

    assertEquals(Set.of("a", "b", "c"), onCycles(uses));
  }

  @Test
  void each_package_is_in_one_module_and_has_a_package_info() {
    Set<String> names = SOURCES.stream().map(Source::name).collect(toSet());
    Map<String, Set<String>> modules =
        SOURCES.stream().collect(groupingBy(Source::pkg, mapping(Source::module, toSet())));

    modules
        .entrySet()
        .removeIf(it -> it.getValue().size() == 1 && names.contains(it.getKey() + ".package-info"));

    assertEquals(Map.of(), modules);
  }

  @Test
  void every_actor_is_spawned_with_an_explicit_failure_policy_unless_allowlisted() {
    String spawns =
        "(\\.(spawn|spawnAnonymous|systemActorOf|actorOf)|\\b(Entity|SingletonActor)\\.of)\\(";
    assertEquals(
        Set.of(
            // They pass on their callers' choice.
            "client.TidemarkClient",
            "client.internal.ActorSpawner",
            "cluster.PartitionSharding",
            // Classic actors, which FatalFailureMonitor watches.
            "internal.supervision.FatalFailureMonitor",
            "entities.internal.journal.RecoveryPermitsMailbox",
            "failover.internal.FastFailover",
            "internal.log.actor.LogRecoveryPermits",
            "management.internal.monitor.NodeReportServer",
            "failover.internal.LateNodeStarter",
            // The downing provider's actor restarts, as it does under Akka's own supervision.
            "failover.internal.DowningProviderSwitch"),
        namesOf(inNodes(spawns + "(?![^;(]*ActorFailurePolicy\\.\\w+\\s*\\.supervise)")));
    assertEquals(
        Set.of("internal.supervision.FatalFailureMonitor"),
        namesOf(
            inNodes("extends (AbstractActor|AsyncWriteJournal|SnapshotStore)")
                .filter(it -> !it.code().contains(").watch("))));
  }

  @Test
  void only_allowlisted_classes_start_threads_or_periodic_tasks_without_failure_monitoring() {
    assertEquals(
        Set.of(
            "internal.supervision.FatalFailureMonitor",
            // It runs without a node, and logs a failed update and continues.
            "management.TidemarkClientMetrics",
            // Their pools replace a thread that has failed.
            "internal.dispatch.ElasticThreadPool",
            "internal.storage.plugin.SegmentSnapshotStore",
            "internal.storage.StorageThreads",
            "internal.kafka.admin.LogDirRequests",
            "internal.partition.actor.BackgroundLogger",
            "internal.backup.actor.StoreThreads",
            // It has a time limit.
            "cluster.internal.node.ControlledShutdown"),
        namesOf(
            inNodes(
                "new Thread\\(|Thread::new|\\.schedule(WithFixedDelay|AtFixedRate)\\((?![^;]*failNodeOnError\\()")));
  }

  @Test
  void only_allowlisted_classes_log_without_the_escaping_logger() {
    assertEquals(
        Set.of(
            "internal.text.EscapingLogger",
            // It escapes its own lines, and uses Akka's asynchronous logging.
            "failover.internal.FailoverActor"),
        namesOf(
            inNodes(
                "(LoggerFactory|Logging|System)\\s*(\\.|::)getLogger|\\.printStackTrace\\(\\)"
                    + "|\\.getLog\\(\\)(?<!EscapingLogger\\.of\\([\\w()]{1,30}\\.getLog\\(\\))")),
        "Obtain loggers from EscapingLogger.of");
  }

  @Test
  void the_command_line_prints_through_the_escaping_printer_instead_of_system_out() {
    Pattern print = Pattern.compile("System\\.(out|err)\\s*(\\.|::)(print|format)");
    assertEquals(
        // It clears the screen, and escapes the text that follows.
        Set.of("internal.cli.admin.StatusCommand"),
        namesOf(
            SOURCES.stream()
                // The demos show only data that they have written themselves.
                .filter(it -> it.module().equals("tools") && !it.pkg().endsWith(".demo"))
                .filter(it -> print.matcher(it.code()).find())),
        "Print with EscapingPrinter");
  }

  @Test
  void public_javadoc_cites_no_protocol_rule_without_a_link() {
    List<String> api = ProjectFiles.javaApiPackages();
    Pattern rule =
        Pattern.compile(
            "(?m)^ */?\\*.*\\b((?!S3)[A-Z]|(?i:rule|invariant|scenario)s? )\\d{1,2}[a-z]?\\b");
    assertEquals(
        Set.of(),
        namesOf(
            SOURCES.stream()
                .filter(it -> api.contains(it.pkg()))
                .filter(it -> rule.matcher(it.text().replaceAll("(?s)<a\\s.*?</a>", "")).find())));
  }

  /** Messages are reworded freely, so code must decide by an enum, a flag or an exception type. */
  @Test
  void only_allowlisted_classes_branch_on_the_text_of_an_error_message() {
    assertEquals(
        Set.of(
            // Akka, the JDK and the AWS SDK report these cases only as text.
            "ClusterNodes",
            "NodeLogger",
            "UnreadableFileException",
            "S3ExceptionTranslator",
            // They only avoid printing the same words twice.
            "TopicException",
            "FailureFormatter",
            // It groups the exceptions of applications, and expects no particular wording.
            // It shortens stack traces for display.
            "NodeProcessOutput"),
        SOURCES.stream()
            .filter(it -> TEST_OF_WORDING.matcher(it.text()).find())
            .map(it -> it.name().substring(it.pkg().length() + 1))
            .collect(toSet()));
  }

  @Test
  void dashboard_scripts_do_not_branch_on_the_text_of_a_message() throws IOException {
    assertThat(ProjectTree.module("management").files("src/main/resources", ".js"))
        .isNotEmpty()
        .allSatisfy(
            it ->
                assertThat(Files.readAllLines(it))
                    // In JavaScript, matches() tests an element against a CSS selector.
                    .map(line -> line.replace(".matches(", "("))
                    .noneMatch(TEST_OF_WORDING.asPredicate()));
  }

  @Test
  void the_message_text_check_detects_string_comparisons_in_java_and_javascript() {
    assertThat(
            List.of(
                "step.contains(BECAUSE)",
                "it.description().equals(Checker.NEWER)",
                "use.equals(\"in use\")",
                "text.indexOf(\": \")",
                "problem.text.includes('is down')"))
        .allMatch(TEST_OF_WORDING.asPredicate());
  }

  /** The sources with such code, except those of programs that start nodes. */
  private static Stream<Source> inNodes(String code) {
    Pattern pattern = Pattern.compile(code);
    return SOURCES.stream()
        .filter(it -> !Set.of("tools", "testkit").contains(it.module()))
        .filter(it -> pattern.matcher(it.code()).find());
  }

  private static Set<String> namesOf(Stream<Source> sources) {
    return sources
        .map(it -> it.name().replace("io.tidemark.", ""))
        .collect(toCollection(TreeSet::new));
  }

  private static Set<String> onCycles(Map<String, Set<String>> uses) {
    return uses.keySet().stream()
        .filter(name -> reachedFrom(name, uses).contains(name))
        .collect(toCollection(TreeSet::new));
  }

  private static Set<String> reachedFrom(String start, Map<String, Set<String>> uses) {
    Set<String> reached = new HashSet<>();
    Deque<String> next = new ArrayDeque<>(List.of(start));
    while (!next.isEmpty()) {
      uses.get(next.pop()).stream()
          .filter(name -> uses.containsKey(name) && reached.add(name))
          .forEach(next::push);
    }
    return reached;
  }
}
