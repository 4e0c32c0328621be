package io.tidemark;

import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Java 17 has no switch over the kinds of a sealed type, so nothing but this finds a place that
 * does not know a new kind.
 */
class DispatchTest {
  /** Whoever tells so many kinds apart is taken to decide for each of them. */
  private static final int MANY = 3;

  /** Those that mean only some kinds, and what becomes of the others. */
  private static final Map<String, String> SOME =
      Map.ofEntries(
          Map.entry("ActiveController ControllerRequest", "the quorum changes its voters"),
          Map.entry("MetadataImage MetadataRecord", "the others say nothing of the cluster"),
          Map.entry("PartitionLog LogEvent", "no others free space on the disk"),
          Map.entry("LogAccess LogEvent", "no others change what the cache holds"),
          Map.entry("FollowerRole LogEvent", "no others take records away"),
          Map.entry("ControllerReplica ControllerRequest", "the others do not concern voters"),
          Map.entry("ControllerReplica QuorumEffect", "QuorumTransport sends the others"),
          Map.entry("QuorumTransport QuorumEffect", "ControllerReplica does the others"),
          Map.entry("ControllerReplica ReplicaEffect", "refused: a quorum does not want them"),
          Map.entry("GroupCoordinator GroupRequest", "Groups gets the others"),
          Map.entry("Groups GroupRequest", "the last kind is cast, which fails for others"),
          Map.entry("LeaderRole ReplicaRequest", "refused with INVALID_REQUEST"),
          Map.entry("PartitionLeaderCore ReplicaRequest", "refused: partitions have no snapshots"),
          Map.entry("QuorumCore ReplicaResponse", "refused: members do not ask for them"),
          Map.entry("ReaderCore ReplicaResponse", "refused: readers do not ask for them"),
          Map.entry("PendingProduces Verdict", "what is not refused is appended"),
          Map.entry("ClientRequests BrokerMessage", "refused: only nodes send the others"),
          Map.entry("RequestGate GroupRequest", "the others name no topics"),
          Map.entry("TransactionActor TransactionEffect", "all results go to the caller"),
          Map.entry("Transactor Result", "the last kind is cast, which fails for others"),
          Map.entry("Transactor TransactionEffect", "it gets only results"),
          Map.entry("TransactionRules TransactionRequest", "refused: the others change nothing"),
          Map.entry("ClusterJoin Decision", "it waits"),
          Map.entry("PartitionFeed Start", "it begins as the settings say"));

  private final JavaClasses classes =
      new ClassFileImporter()
          .withImportOption(
              location ->
                  !location.contains("/test-classes/")
                      && !location.contains("-tests.jar")
                      // The classes of Kafka's clients have dependencies that nobody needs.
                      && !location.contains("/kafka/shaded/"))
          .importPackages("io.tidemark");

  @Test
  void every_dispatch_on_a_sealed_type_covers_all_subtypes() {
    Set<Class<?>> sealed =
        classes.stream()
            .filter(JavaClass::isInterface)
            .map(JavaClass::reflect)
            .filter(Class::isSealed)
            .collect(toSet());
    assertTrue(sealed.size() > 20, () -> "found only " + sealed);

    Set<String> incomplete =
        sealed.stream()
            .flatMap(type -> classes.stream().flatMap(origin -> missing(origin, type)))
            .collect(toCollection(TreeSet::new));

    assertEquals(new TreeSet<>(SOME.keySet()), incomplete);
  }

  private static Stream<String> missing(JavaClass origin, Class<?> sealed) {
    Set<String> reported =
        origin.getInstanceofChecks().stream()
            .map(check -> check.getRawType().getName())
            .collect(toSet());
    Set<String> kinds = kindsOf(sealed).map(Class::getName).collect(toSet());
    long known = kinds.stream().filter(reported::contains).count();
    return known >= MANY && known < kinds.size()
        ? Stream.of(origin.getSimpleName() + " " + sealed.getSimpleName())
        : Stream.empty();
  }

  private static Stream<Class<?>> kindsOf(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(DispatchTest::kindsOf)
        : Stream.of(type);
  }
}
