package io.tidemark;

import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.stream.Materializer;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.jvm.ProjectTree;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Maven keeps the modules apart. These are the rules inside them; see also {@link SourcesTest}. */
@Tag("long")
@Tag("source-rules")
class ArchitectureTest {
  private static final String ROOT = "io.tidemark.";

  /** The server's packages. Each may use only those before it. */
  private static final List<String> SERVER_LAYERS =
      List.of(
          "clock",
          "replication",
          "metadata",
          "partition",
          "quorum",
          "controller",
          "broker",
          "stream",
          "coordinator",
          "standby",
          "entityjournal",
          "backup");

  /** The packages of cores in the other modules. Subpackages count, unless named "actor". */
  private static final Set<String> OTHER_CORES =
      Set.of(
          "common",
          "internal.record",
          "internal.log",
          "internal.protocol",
          "internal.retry",
          "internal.time",
          "client.internal.core",
          "cluster.internal.sharding",
          "machines.internal.core",
          "failover.internal.lease",
          "management.internal.status");

  /** The classes through which records and logs meet the disk; each with its reason. */
  private static final Map<String, String> DISK_ACCESS =
      Map.ofEntries(
          Map.entry(
              "internal.record.GrowableByteArray", "a stream into memory, for the compressors"),
          Map.entry(
              "internal.record.CompressionCodec", "compressors are streams; these end in memory"),
          Map.entry("internal.record.FileRegion", "the way from a file to a socket"),
          Map.entry(
              "internal.protocol.codec.CborCodec",
              "parses bytes in memory; catches Jackson's IOException"),
          Map.entry(
              "management.internal.status.Figure",
              "parses a number in memory; declares Jackson's IOException"),
          Map.entry(
              "internal.log.read.BatchReader",
              "reads for several threads; passes on an IOException"),
          Map.entry(
              "internal.log.read.JournalEntrySource", "the way to the disk, with its IOException"));

  /** Adding a package here promises its public types to applications. */
  private static final Set<String> API_PACKAGES =
      Set.of(
          "client",
          "cluster",
          "common",
          "entities",
          "machines",
          "management",
          "projection",
          "recipes",
          "scaladsl",
          "serialization",
          "storage",
          "testkit");

  /** Supertypes of classes that Akka creates from configuration, and that no application calls. */
  private static final String PLUMBING_SUPERTYPES =
      ".*[.$](MailboxType|\\w*MessageQueue|\\w+Configurator|DowningProvider|ReadJournalProvider"
          + "|DurableStateStoreProvider|AsyncWriteJournal|SnapshotStore|Lease|Slf4jLogger"
          + "|SerializerWithStringManifest|JSerializer|AbstractActor|AbstractBehavior)";

  /** Akka's methods that return an ordinary stage, or one to which we add no callback. */
  private static final Set<String> HARMLESS_STAGES =
      Set.of("Patterns.after", "CoordinatedShutdown.runAll", "ServerBinding.unbind");

  private static JavaClasses classes;

  @BeforeAll
  static void readClasses() {
    classes =
        new ClassFileImporter()
            .withImportOption(
                location ->
                    !location.contains("/test-classes/")
                        && !location.contains("-tests.jar")
                        && !location.contains("/benchmarks/target/")
                        && !location.contains("/verification/chaos/target/")
                        // It has a test of its own, and Kafka's classes in its jar.
                        && !location.contains("kafka-protocol"))
            .importPackages("io.tidemark");
  }

  @Test
  void each_published_package_is_a_known_api_package_or_is_named_internal() {
    assertThat(ProjectFiles.publishedPackages())
        .filteredOn(name -> !ProjectFiles.isInternal(name))
        // The build relocates these packages, together with Kafka's own classes.
        .filteredOn(name -> !name.startsWith("org.apache.kafka."))
        .map(name -> name.replace(ROOT, ""))
        .containsExactlyInAnyOrderElementsOf(API_PACKAGES);
  }

  @Test
  void api_packages_have_no_public_actors_mailboxes_dispatchers_or_plugins() {
    List<JavaClass> plumbing = classes.stream().filter(ArchitectureTest::isPlumbing).toList();

    assertThat(plumbing)
        .isNotEmpty()
        .filteredOn(type -> API_PACKAGES.contains(packageOf(type)) && isPublic(type))
        .as("Move these classes to an internal package, or make them package-private")
        .isEmpty();
  }

  /** The list of changes in Akka is exempt, because one of its settings names a class. */
  @Test
  void examples_and_guides_mention_no_internal_package() {
    Pattern internal = Pattern.compile("io\\.tidemark(\\.\\w+)*\\.internal\\b");

    assertThat(
            Stream.of("examples", "README.md", "docs")
                .flatMap(
                    path -> ProjectFiles.below(path, "java|scala|md|conf|xml|properties|ya?ml")))
        .filteredOn(file -> !file.startsWith(ProjectTree.path("docs/internals")))
        .filteredOn(file -> !file.endsWith("docs/akka-changes.md"))
        .isNotEmpty()
        .filteredOn(file -> internal.matcher(ProjectTree.read(file)).find())
        .isEmpty();
  }

  @Test
  void only_the_servers_actor_packages_use_akka_clocks_threads_or_io() {
    // The replicated journal has a test of its own below.
    Stream<JavaClass> cores =
        server()
            .filter(it -> !isInActorPackage(it) && !isBelow(it, "internal.entityjournal"))
            // It saves and loads its index through the streams of a file that its caller opens.
            .filter(it -> !isBelow(it, "internal.stream"));

    assertEquals(Set.of(), impurities(cores));
  }

  @Test
  void server_classes_outside_actor_packages_do_not_depend_on_actor_packages() {
    assertEquals(
        Set.of(), uses(server(), (from, to) -> !isInActorPackage(from) && isInActorPackage(to)));
  }

  @Test
  void the_servers_packages_use_only_lower_layers() {
    assertEquals(Set.of(), uses(server(), (from, to) -> layerOf(to) > layerOf(from)));
  }

  @Test
  void every_package_of_the_server_is_in_a_layer() {
    assertEquals(
        Set.copyOf(SERVER_LAYERS), server().map(ArchitectureTest::layerNameOf).collect(toSet()));
  }

  @Test
  void the_generic_coordinator_runtime_does_not_depend_on_a_specific_coordinator() {
    Set<String> runtime = Set.of("internal.coordinator", "internal.coordinator.actor");

    assertEquals(
        Set.of(),
        uses(
            server().filter(it -> runtime.contains(packageOf(it))),
            (from, to) -> isBelow(to, "internal.coordinator") && !runtime.contains(packageOf(to))));
  }

  @Test
  void
      core_packages_outside_the_server_use_no_actors_clocks_threads_or_io_except_in_allowlisted_classes() {
    Set<String> impure =
        classes.stream()
            .filter(it -> OTHER_CORES.stream().anyMatch(core -> isBelow(it, core)))
            .filter(it -> !isInActorPackage(it))
            .filter(it -> !impurities(Stream.of(it)).isEmpty())
            .map(ArchitectureTest::nameOf)
            .collect(toCollection(TreeSet::new));

    assertEquals(new TreeSet<>(DISK_ACCESS.keySet()), impure);
  }

  /** Its callers chain futures, which the simulator completes on its one thread. */
  @Test
  void the_replicated_journals_core_uses_no_actors_clocks_io_or_concurrency_except_for_futures() {
    Set<String> found =
        impurities(classes.stream().filter(it -> isBelow(it, "internal.entityjournal")));
    found.removeIf(
        it ->
            it.matches(".*java.util.concurrent.(Complet|ConcurrentHashMap).*")
                && !it.contains("Async"));

    // On a node, a future sets each of these on another thread than the one that reads it.
    found.removeIf(it -> it.contains("CommandDeadlines") && it.contains("AtomicLong"));
    assertEquals(
        Set.of(
            "THREADS: io.tidemark.internal.entityjournal.store.CommandDeadlines.leaderClockOffsetMs is volatile",
            "THREADS: io.tidemark.internal.entityjournal.store.EntityIncarnation.asOfOffset is volatile"),
        found);
  }

  @Test
  void recipes_use_only_the_public_state_machine_api() {
    assertEquals(
        Set.of(),
        uses(
            classes.stream()
                .filter(it -> isBelow(it, "recipes"))
                // It stores the values of a map with the codec of state machines.
                .filter(it -> !nameOf(it).endsWith(".StrictJsonSerializer")),
            (from, to) -> packageOf(to).startsWith("machines.")));
  }

  @Test
  void the_record_format_package_does_not_use_akka() {
    assertEquals(
        List.of(),
        classes.stream()
            .filter(it -> isBelow(it, "internal.record"))
            .flatMap(Impurity.AKKA::in)
            .toList());
  }

  @Test
  void each_detector_of_actor_clock_thread_or_io_use_matches_at_least_one_class() {
    for (Impurity impurity : Impurity.values()) {
      assertTrue(classes.stream().flatMap(impurity::in).findAny().isPresent(), impurity::name);
    }
  }

  @Test
  void a_synchronized_method_and_a_volatile_field_are_detected_as_use_of_threads() {
    class Shared {
      volatile int count;

      synchronized void clear() {
        count = 0;
      }
    }

    assertEquals(2, Impurity.THREADS.in(new ClassFileImporter().importClass(Shared.class)).count());
  }

  @Test
  void completion_stages_from_akka_are_wrapped_to_keep_callbacks_off_the_common_pool() {
    assertThat(
            classes.stream()
                // These programs have a JVM of their own.
                .filter(it -> !isBelow(it, "internal.cli") && !isBelow(it, "simulation"))
                // It passes its stages to the Java API, which detaches them.
                .filter(it -> !isBelow(it, "scaladsl"))
                .flatMap(it -> it.getCodeUnits().stream())
                .filter(it -> undetachedStages(it) > 0)
                .map(JavaCodeUnit::getFullName))
        .as("Pass each stage that these methods get from Akka through ForeignStages")
        .isEmpty();
  }

  @Test
  void the_common_pool_check_detects_three_ways_to_get_a_completion_stage_from_akka() {
    class Careless {
      void run() {
        Source.empty().watchTermination((notUsed, end) -> Sink.seq()).run((Materializer) null);
      }
    }

    assertEquals(
        3, undetachedStages(new ClassFileImporter().importClass(Careless.class).getMethod("run")));
  }

  /** Compares the numbers of calls in a method and its lambdas, without following the data flow. */
  private static long undetachedStages(JavaCodeUnit method) {
    return Stream.<JavaCodeUnitAccess<?>>concat(
            method.getMethodCallsFromSelf().stream(), method.getMethodReferencesFromSelf().stream())
        .mapToInt(
            call ->
                call.getTargetOwner().isEquivalentTo(ForeignStages.class)
                    ? -1
                    : yieldsAkkaStage(call) ? 1 : 0)
        .sum();
  }

  private static boolean yieldsAkkaStage(JavaCodeUnitAccess<?> call) {
    JavaClass owner = call.getTargetOwner();
    if (!(owner.getName().startsWith("akka.") || owner.getName().startsWith("scala."))
        || HARMLESS_STAGES.contains(owner.getSimpleName() + "." + call.getName())) {
      return false;
    }
    // Some sources and flows materialize a stage too, which does no harm if it is replaced.
    boolean keepsMaterializedValue =
        owner.isEquivalentTo(Sink.class)
            || call.getOrigin().getMethodCallsFromSelf().stream()
                .noneMatch(it -> it.getName().equals("mapMaterializedValue"));
    return call.getTarget().getRawReturnType().isEquivalentTo(CompletionStage.class)
        || call.getName().equals("watchTermination")
        || keepsMaterializedValue
            && owner.getPackageName().equals(Sink.class.getPackageName())
            && Stream.of(owner.reflect().getMethods())
                .filter(it -> it.getName().equals(call.getName()))
                .anyMatch(
                    it -> it.getGenericReturnType().getTypeName().contains("CompletionStage"));
  }

  private static boolean isPlumbing(JavaClass type) {
    return type.getSimpleName().matches(".*(Mailbox|Dispatcher|Actor|Logger|Plugin)")
        || type.getAllClassesSelfIsAssignableTo().stream()
            .map(JavaClass::getName)
            .anyMatch(name -> !name.startsWith(ROOT) && name.matches(PLUMBING_SUPERTYPES));
  }

  private static boolean isPublic(JavaClass type) {
    return type.getModifiers().contains(JavaModifier.PUBLIC)
        && type.getEnclosingClass().map(ArchitectureTest::isPublic).orElse(true);
  }

  private static Stream<JavaClass> server() {
    Pattern location =
        Pattern.compile(
            "/(replication-actors|services|backup)/target/|/tidemark-(replication-actors|services|backup)-");
    return classes.stream()
        // Like the persistence module, this package is the way to the storage, and blocks on it.
        .filter(it -> !isBelow(it, "internal.backup.archive"))
        // Like the module cluster-config, this package connects the cores to a node.
        .filter(it -> !isBelow(it, "cluster.internal.hosting"))
        // The client of state machines and the journal. OTHER_CORES covers its core.
        .filter(it -> !isBelow(it, "client.internal"))
        .filter(it -> location.matcher(it.getSource().orElseThrow().getUri().toString()).find());
  }

  private static boolean isInActorPackage(JavaClass type) {
    return packageOf(type).endsWith(".actor");
  }

  /** -1 outside of the server. */
  private static int layerOf(JavaClass type) {
    return SERVER_LAYERS.indexOf(layerNameOf(type));
  }

  private static String layerNameOf(JavaClass type) {
    return packageOf(type).replaceFirst("^internal\\.", "").split("\\.")[0];
  }

  /** Whether the class is in the given package or in one of its subpackages. */
  private static boolean isBelow(JavaClass type, String parent) {
    return (packageOf(type) + ".").startsWith(parent + ".");
  }

  private static Set<String> uses(
      Stream<JavaClass> origins, BiPredicate<JavaClass, JavaClass> condition) {
    return origins
        .flatMap(origin -> origin.getDirectDependenciesFromSelf().stream())
        .filter(it -> condition.test(it.getOriginClass(), it.getTargetClass()))
        .map(Dependency::getDescription)
        .collect(toCollection(TreeSet::new));
  }

  private static Set<String> impurities(Stream<JavaClass> origins) {
    return origins
        .flatMap(origin -> Stream.of(Impurity.values()).flatMap(impurity -> impurity.in(origin)))
        .collect(toCollection(TreeSet::new));
  }

  /** Below the root; empty for the classes of libraries. */
  private static String packageOf(JavaClass type) {
    String name = type.getBaseComponentType().getPackageName();
    return name.startsWith(ROOT) ? name.substring(ROOT.length()) : "";
  }

  /** Below the root, of the outermost class. */
  private static String nameOf(JavaClass type) {
    return type.getName().split("\\$")[0].substring(ROOT.length());
  }
}
