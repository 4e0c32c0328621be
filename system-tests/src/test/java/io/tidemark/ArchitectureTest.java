package io.tidemark;

import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.lang.reflect.Executable;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class ArchitectureTest {
  private static final String ROOT = "io.tidemark.";

  /** What each package may know besides itself and {@code common}. */
  private static final Map<String, Set<String>> ARROWS =
      Map.ofEntries(
          Map.entry("record", Set.of()),
          // How settings are read and checked.
          Map.entry("settings", Set.of()),
          Map.entry("log", Set.of("record")),
          // The disk, from the files up to the plugins of Akka Persistence.
          Map.entry("journal.files", Set.of()),
          // Durations, as they are counted everywhere.
          Map.entry("metrics", Set.of()),
          Map.entry("journal.metrics", Set.of("metrics")),
          Map.entry("journal.snapshot", Set.of("journal.files", "record")),
          Map.entry("journal.segment", Set.of("journal.files", "record")),
          Map.entry("journal.directory", Set.of("journal.segment", "journal.files", "record")),
          Map.entry(
              "journal.log",
              Set.of(
                  "journal.directory",
                  "journal.segment",
                  "journal.files",
                  "journal.metrics",
                  "log",
                  "record")),
          Map.entry(
              "journal.commit",
              Set.of("journal.log", "journal.segment", "journal.files", "journal.metrics")),
          Map.entry(
              "journal.check",
              Set.of(
                  "journal.commit",
                  "journal.log",
                  "journal.directory",
                  "journal.segment",
                  "journal.snapshot",
                  "journal.files",
                  "record")),
          Map.entry(
              "journal",
              Set.of(
                  "journal.check",
                  "journal.commit",
                  "journal.log",
                  "journal.directory",
                  "journal.segment",
                  "journal.snapshot",
                  "journal.files",
                  "journal.metrics",
                  "log",
                  "record",
                  "settings")),
          // What lies in a storage directory, told without a node.
          Map.entry(
              "inspect",
              Set.of(
                  "journal.check",
                  "journal.directory",
                  "journal.segment",
                  "journal.snapshot",
                  "log",
                  "record")),
          Map.entry("common", Set.of()),
          Map.entry("client.core", Set.of("group", "protocol", "record", "settings")),
          Map.entry("protocol", Set.of("log", "record")),
          // Settings, limits and quotas that all ports share.
          Map.entry("security", Set.of("settings")),
          // Where each request is authorized, counted and timed.
          Map.entry("request", Set.of("security", "protocol", "metrics")),
          Map.entry("wire", Set.of("request", "protocol", "log", "record")),
          // On which thread the actors of the data path run, and timers for them.
          Map.entry("dispatch", Set.of()),
          // Connections of the data path, beside the actor system's transport.
          Map.entry(
              "channel",
              Set.of("record", "dispatch", "wire", "protocol", "request", "security", "settings")),
          Map.entry(
              "replica",
              Set.of("channel", "dispatch", "request", "wire", "protocol", "log", "record")),
          Map.entry("quorum", Set.of("replica", "protocol", "log", "record")),
          Map.entry("controller", Set.of("quorum", "replica", "wire", "protocol", "log", "record")),
          Map.entry("coordinator", Set.of("protocol")),
          Map.entry("transaction", Set.of("coordinator", "protocol", "record")),
          Map.entry("group", Set.of("coordinator", "protocol", "record")),
          Map.entry(
              "broker",
              Set.of(
                  "log",
                  "security",
                  "controller",
                  "coordinator",
                  "transaction",
                  "channel",
                  "replica",
                  "group",
                  "request",
                  "wire",
                  "protocol",
                  "record")),
          // Keys and values of applications, as bytes.
          Map.entry("serialization", Set.of()),
          Map.entry(
              "client",
              Set.of(
                  "security",
                  "client.core",
                  "group",
                  "serialization",
                  "channel",
                  "dispatch",
                  "wire",
                  "protocol",
                  "record",
                  "settings")),
          Map.entry(
              "cluster",
              Set.of(
                  "security",
                  "client",
                  "broker",
                  "channel",
                  "group",
                  "controller",
                  "quorum",
                  "replica",
                  "request",
                  "wire",
                  "protocol",
                  "journal",
                  "journal.check",
                  "journal.directory",
                  "journal.log",
                  "log",
                  "record",
                  "settings")),
          // The log tools show what lies on the disk through "inspect"; "quorum repair" opens the
          // log
          // of a quorum's member as its node would.
          Map.entry(
              "cli",
              Set.of(
                  "log",
                  "quorum",
                  // The names of topics, in a node's copy of the metadata.
                  "controller",
                  "replica",
                  "management",
                  "management.status",
                  "management.watch",
                  "cli.bench",
                  "cli.local",
                  "cluster",
                  "client",
                  "serialization",
                  "inspect",
                  "wire",
                  "protocol",
                  "record")),
          Map.entry(
              "cli.bench",
              Set.of(
                  "cli.attack",
                  "cli.accounts",
                  "cli.local",
                  "client",
                  "serialization",
                  "journal.metrics",
                  "protocol",
                  "record")),
          Map.entry("cli.attack", Set.of("cli.local", "channel", "wire", "protocol", "record")),
          // What a cluster's state means; how it is collected; how it is served.
          Map.entry(
              "management.status", Set.of("broker", "controller", "replica", "protocol", "log")),
          Map.entry(
              "management.watch",
              Set.of(
                  "client",
                  "management.status",
                  "cluster",
                  "broker",
                  "controller",
                  "request",
                  "wire",
                  "protocol",
                  "journal",
                  "journal.directory",
                  "journal.metrics",
                  "metrics")),
          Map.entry(
              "management.http",
              Set.of(
                  "management.watch",
                  "management.status",
                  "cluster",
                  "client",
                  "broker",
                  "controller",
                  "request",
                  "protocol",
                  "record")),
          Map.entry(
              "management",
              Set.of(
                  "channel",
                  "controller",
                  "management.http",
                  "management.watch",
                  "management.status",
                  "cluster",
                  "client",
                  "broker",
                  "request",
                  "record",
                  "journal",
                  "journal.directory",
                  "journal.metrics",
                  "metrics")),
          // Sharded entities as an application has them.
          Map.entry("cli.accounts", Set.of("cluster")),
          Map.entry(
              "cli.local", Set.of("channel", "cluster", "client", "wire", "protocol", "record")));

  private static final Set<String> PURE =
      Set.of(
          "management.status",
          "record",
          "protocol",
          "log",
          "replica",
          "quorum",
          "controller",
          "group",
          "broker",
          "common",
          "coordinator",
          "transaction",
          "client.core");

  private static final Set<String> WITHOUT_AKKA = Set.of("record", "protocol", "quorum", "group");

  /** The shells around the cores, and what else is no core; each with its reason. */
  private static final Map<String, String> EXEMPT =
      Map.ofEntries(
          Map.entry("record.BufferInput", "a stream over memory, for the decompressors"),
          Map.entry("record.GrowingBytes", "a stream into memory, for the compressors"),
          Map.entry("record.Compression", "compressors are streams; these end in memory"),
          Map.entry("record.SnappyFormat", "a compressor is a stream; this one ends in memory"),
          Map.entry("record.FileRegion", "the way from a file to a socket"),
          Map.entry("log.BatchReader", "passes on the IOException of whoever reads the disk"),
          Map.entry("log.EntrySource", "the way to the disk, with its IOException"),
          Map.entry("log.LastStates", "hands the actors' last states to the storage"),
          Map.entry("log.JournalSpace", "deletes what the log's actor does not need"),
          Map.entry("log.LogSerializer", "Akka's serializer of log events"),
          Map.entry("log.LogErasure", "asks the journal's and the snapshot store's actors"),
          Map.entry("log.PartitionLog", "the actor that writes the log"),
          Map.entry("log.SnapshotAgain", "asks the snapshot store's actor"),
          Map.entry("replica.DeadlineTimer", "the actors' clock"),
          Map.entry("replica.LocalReplicas", "the refs of the replicas that run here"),
          Map.entry("replica.LogAccess", "reads beside the actor, off its thread"),
          Map.entry("replica.PartitionReplica", "the replica's actor"),
          Map.entry("replica.PeerLocator", "how the actor finds its peers"),
          Map.entry("replica.Peers", "the refs of the actor's peers"),
          Map.entry("replica.ReadAnswers", "reads for the actor, off its thread"),
          Map.entry("replica.ReplicaOffsets", "a replica's offsets, for any thread"),
          Map.entry("replica.TailCache", "one budget for all of a node's replicas"),
          Map.entry("controller.ControllerReplica", "the controller's actor"),
          Map.entry("controller.CommittedMetadata", "reads for the actor, off its thread"),
          Map.entry("controller.QuorumTransport", "the refs of the other members"),
          Map.entry("broker.BrokerNode", "the broker's actor"),
          Map.entry("broker.CoordinatorsActor", "a coordinator's actor"),
          Map.entry("broker.LocalBroker", "the entrance, for any thread"),
          Map.entry("broker.LogShelf", "sets damaged logs aside, on the disk"),
          Map.entry("broker.RemoteLeaders", "the refs of the leaders that coordinators send to"));

  private static JavaClasses classes;

  @BeforeAll
  static void readClasses() {
    classes =
        new ClassFileImporter()
            .withImportOption(
                location ->
                    !location.contains("/test-classes/")
                        && !location.contains("-tests.jar")
                        // Only on the class path of nodes; its own test looks at its core.
                        && !location.matches(
                            Pattern.compile(".*/entities/target/(classes/|tidemark-entities-).*"))
                        // It has a test of its own, and Kafka's classes in its jar.
                        && !location.contains("kafka-protocol"))
            .importPackages("io.tidemark");
  }

  @Test
  void packages_depend_only_on_lower_layers() {
    Set<String> upward =
        classes.stream()
            .flatMap(origin -> origin.getDirectDependenciesFromSelf().stream())
            .filter(
                dependency -> {
                  String from = packageOf(dependency.getOriginClass());
                  String to = packageOf(dependency.getTargetClass());
                  return !to.isEmpty()
                      && !to.equals(from)
                      && !to.equals("common")
                      && !ARROWS.get(from).contains(to);
                })
            .map(dependency -> dependency.getDescription())
            .collect(toCollection(TreeSet::new));

    assertEquals(Set.of(), upward);
  }

  @Test
  void every_package_belongs_to_a_layer() {
    Set<String> found = classes.stream().map(ArchitectureTest::packageOf).collect(toSet());

    assertEquals(ARROWS.keySet(), found);
  }

  @Test
  void records_messages_and_votes_do_not_depend_on_akka() {
    Set<String> found =
        classes.stream()
            .filter(it -> WITHOUT_AKKA.contains(packageOf(it)))
            .flatMap(Impurity.AKKA::in)
            .collect(toCollection(TreeSet::new));

    assertEquals(Set.of(), found);
  }

  @Test
  void cores_are_functions_of_their_inputs() {
    Set<String> found =
        cores()
            .filter(it -> !EXEMPT.containsKey(nameOf(it)))
            .flatMap(ArchitectureTest::impuritiesOf)
            .collect(toCollection(TreeSet::new));

    assertEquals(Set.of(), found);
  }

  @Test
  void cores_do_not_depend_on_their_actors() {
    Set<String> actors =
        EXEMPT.keySet().stream()
            .filter(name -> EXEMPT.get(name).endsWith("'s actor"))
            .collect(toSet());

    Set<String> found =
        cores()
            .filter(it -> !EXEMPT.containsKey(nameOf(it)))
            .flatMap(it -> it.getDirectDependenciesFromSelf().stream())
            .filter(it -> actors.contains(nameOf(it.getTargetClass())))
            .map(it -> it.getDescription())
            .collect(toCollection(TreeSet::new));

    assertEquals(Set.of(), found);
  }

  @Test
  void exemptions_are_still_needed() {
    Set<String> needed =
        cores()
            .filter(it -> impuritiesOf(it).findAny().isPresent())
            .map(ArchitectureTest::nameOf)
            .collect(toSet());
    Set<String> stale = new TreeSet<>(EXEMPT.keySet());
    stale.removeAll(needed);

    assertEquals(Set.of(), stale);
  }

  @Test
  void the_check_detects_use_of_clocks_threads_and_randomness() {
    JavaClass shell = classes.get(ROOT + "controller.ControllerReplica");

    assertTrue(Impurity.AKKA.in(shell).findAny().isPresent());
    assertTrue(Impurity.CLOCK.in(shell).findAny().isPresent());
    assertTrue(Impurity.CHANCE.in(shell).findAny().isPresent());
    assertTrue(Impurity.THREADS.in(classes.get(ROOT + "replica.LogAccess")).findAny().isPresent());
    assertTrue(
        Impurity.FILES.in(classes.get(ROOT + "journal.segment.Segment")).findAny().isPresent());
  }

  private static Stream<JavaClass> cores() {
    return classes.stream().filter(it -> PURE.contains(packageOf(it)));
  }

  private static Stream<String> impuritiesOf(JavaClass origin) {
    return Stream.of(Impurity.values()).flatMap(impurity -> impurity.in(origin));
  }

  /** Below the root, empty for what is not ours. */
  private static String packageOf(JavaClass type) {
    String name = type.getBaseComponentType().getPackageName();
    return name.startsWith(ROOT) ? name.substring(ROOT.length()) : "";
  }

  /** Below the root, of the outermost class. */
  private static String nameOf(JavaClass type) {
    String name = type.getBaseComponentType().getName();
    String outermost = name.indexOf('$') < 0 ? name : name.substring(0, name.indexOf('$'));
    return outermost.startsWith(ROOT) ? outermost.substring(ROOT.length()) : "";
  }

  @Test
  void the_public_api_shows_no_types_of_the_protocol() {
    Set<String> api =
        Set.of(ROOT + "client", ROOT + "cluster", ROOT + "common", ROOT + "serialization");
    List<String> shown =
        classes.stream()
            .filter(it -> api.contains(it.getPackageName()))
            .map(it -> it.reflect())
            .filter(it -> Modifier.isPublic(it.getModifiers() & it.getNestHost().getModifiers()))
            .flatMap(
                it ->
                    Stream.<Executable>concat(
                        Stream.of(it.getMethods()), Stream.of(it.getConstructors())))
            .map(Executable::toGenericString)
            .toList();

    assertTrue(shown.stream().anyMatch(it -> it.contains("Producer.send(")));
    assertEquals(
        List.of(),
        shown.stream()
            .filter(it -> it.contains(ROOT + "wire.") || it.contains(ROOT + "protocol."))
            .toList());
  }
}
