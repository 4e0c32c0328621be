package io.tidemark;

import static java.util.stream.Collectors.toMap;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.typesafe.config.ConfigFactory;
import io.tidemark.Formats.Part;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.transaction.TransactionRecord;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.WaypointQuery;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.SinceFeatureLevel;
import io.tidemark.internal.wire.ControlMessage;
import io.tidemark.management.internal.status.NodeReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares the formats of all modules with those of the frozen feature levels: records, messages,
 * their fields, enum constants, format versions, and the names of topic settings and internal
 * topics. A frozen part never changes, and a new part needs a new level.
 */
@Tag("long")
@Tag("formats")
class FormatLevelsTest {
  private static final Path FILE = Path.of("src/test/resources/formats/levels.txt");

  /** The parts of level 1 that only {@link #STORED} and {@link #RECIPES} lead to. */
  private static final Path STORED_FILE = FILE.resolveSibling("stored-records.txt");

  /** Receives the lines that a release appends to {@link #FILE} to freeze its new levels. */
  private static final Path UNFROZEN_FILE = Path.of("target/unfrozen-levels.txt");

  /**
   * Matches messages that were never stored, and that no node with which this build can talk sends.
   */
  private static final String RETIRED_PARTS = "1 replica-located?[ .].*";

  private static final String ADVICE =
      """
      A format has changed, so a rolling upgrade could fail:
        %s
      What to do (docs/internals/formats.md#change-a-format):
      - For a new part, add level %s to FeatureLevel (ALL and MAX) unless it is there. Put @SinceFeatureLevel(%2$s) on the record, field or constant.
        Use the part only when image.features().allows(%2$s).
      - Put back a part that is gone or changed, and add a new one beside it. Never change or delete a line in verification/system-tests/%s.
      """;

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(
              location ->
                  !location.contains("/test-classes/")
                      && !location.contains("-tests.jar")
                      && !location.contains("Test$")
                      // Kafka defines the formats of its port.
                      && !location.contains("io/tidemark/internal/kafka/"))
          .importPackages("io.tidemark");

  private static final List<Class<?>> MESSAGES =
      CLASSES.stream()
          .filter(type -> !type.isInterface() && type.isAssignableTo(ControlMessage.class))
          .<Class<?>>map(JavaClass::reflect)
          .toList();

  /** The other types that are stored or sent. */
  private static final List<Class<?>> OTHERS =
      List.of(
          MetadataRecord.class,
          GroupRecord.class,
          TransactionRecord.class,
          TransactionRequest.class,
          TransactionResponse.class,
          ReplicaRequest.class,
          ReplicaResponse.class,
          LogEvent.class,
          JournalCommand.class,
          JournalRecord.class,
          ScanRequest.class,
          ScanPage.class,
          WaypointQuery.class,
          NodeReport.class);

  /** Stored types that no message contains. Classes of their own encode most of them. */
  private static final List<String> STORED =
      List.of(
          "DirectoryIdentity",
          "LastRunState",
          "SegmentHeader",
          "LogCheckpoint",
          "LogState",
          "BackupManifest",
          "ObjectName",
          "ObjectTrailer",
          "StateCheckpoint",
          "StateSample",
          "EntityHeads",
          "ReplicatedSession",
          "RevisionMapping",
          "TimerRecord",
          "IdempotencyKeyRecord",
          "StoredPosition");

  /** The state machine types of the recipes, whose states, events and commands are stored. */
  private static final List<String> RECIPES = List.of("LockMachine", "MapMachine", "JobMachine");

  @Test
  void each_control_message_is_registered_in_the_configuration_and_has_a_unique_name() {
    Collection<Object> owners =
        ConfigFactory.defaultReference()
            .getObject("tidemark.control-messages")
            .unwrapped()
            .values();
    Set<String> names = new HashSet<>();

    List<Class<?>> wrong =
        MESSAGES.stream()
            .filter(
                type ->
                    !type.isAnnotationPresent(ControlMessage.Name.class)
                        || !names.add(nameOf(type))
                        || !type.isMemberClass()
                        || !owners.contains(type.getDeclaringClass().getName()))
            .toList();

    assertEquals(List.of(), wrong);
  }

  private static String nameOf(Class<?> message) {
    return message.getAnnotation(ControlMessage.Name.class).value();
  }

  @Test
  void wire_and_storage_formats_change_only_with_a_new_feature_level() throws IOException {
    List<Part> current = currentParts();
    List<Part> frozen = new ArrayList<>();
    for (Path file : List.of(STORED_FILE, FILE)) {
      Files.readAllLines(file).stream()
          .filter(line -> !line.matches(RETIRED_PARTS))
          .forEach(line -> frozen.add(Part.parse(line)));
    }
    int level = highestLevel(frozen);

    List<String> changes = changes(frozen, current, BuildVersion.CURRENT.maxLevel());

    Files.deleteIfExists(UNFROZEN_FILE);
    assertTrue(
        changes.isEmpty(),
        () -> ADVICE.formatted(String.join("\n  ", changes), level + 1, FILE.getParent()));
    Files.write(
        UNFROZEN_FILE,
        current.stream().filter(it -> it.level() > level).map(Part::toString).toList());
  }

  /** Finds a class by its simple name, because some stored types are private to their package. */
  private static Class<?> classNamed(String name) {
    List<JavaClass> found =
        CLASSES.stream()
            .filter(it -> it.isTopLevelClass() && it.getSimpleName().equals(name))
            .toList();
    assertEquals(1, found.size(), "the number of classes named " + name);
    return found.getFirst().reflect();
  }

  private static List<Part> currentParts() {
    Formats formats = new Formats();
    Stream.concat(MESSAGES.stream(), OTHERS.stream()).forEach(type -> formats.add(type, 1));
    STORED.forEach(name -> formats.add(classNamed(name), 1));
    RECIPES.stream()
        .flatMap(name -> Stream.of(classNamed(name).getDeclaredClasses()))
        .forEach(type -> formats.add(type, 1));
    CLASSES.stream()
        .flatMap(type -> type.getFields().stream())
        .filter(
            it ->
                it.getRawType().isPrimitive()
                    && it.getName().matches("(FORMAT_|CHECKPOINT_)?VERSION"))
        .map(JavaField::reflect)
        .forEach(formats::addConstant);
    Stream.of(TopicConfig.class, TopicName.class)
        .flatMap(type -> Stream.of(type.getFields()))
        .filter(it -> it.getType() == String.class)
        .forEach(formats::addConstant);
    return formats.parts();
  }

  private static int highestLevel(List<Part> parts) {
    return parts.stream().mapToInt(Part::level).max().orElseThrow();
  }

  private static List<String> changes(List<Part> frozen, List<Part> current, int maxLevel) {
    int frozenLevel = highestLevel(frozen);
    // A version constant has a line for each level that has raised it, and the last line counts.
    Map<String, Part> unseen =
        frozen.stream().collect(toMap(Part::name, it -> it, (earlier, later) -> later));
    List<String> changes = new ArrayList<>();
    for (Part part : current) {
      Part before = unseen.remove(part.name());
      boolean hasNewLevel = part.level() > frozenLevel;
      if (part.level() > maxLevel) {
        changes.add("its level is not in FeatureLevel: " + part);
      } else if (before == null) {
        // Older builds read an unknown error as UNKNOWN_SERVER_ERROR.
        if (!hasNewLevel && !part.name().startsWith("ErrorCode.")) {
          changes.add("new, without a new level: " + part.name());
        }
      } else if (!before.equals(part) && !(hasNewLevel && isRaisedVersion(before, part))) {
        changes.add("changed: '%s' is now '%s'".formatted(before, part));
      }
    }
    unseen.keySet().stream().sorted().forEach(name -> changes.add("gone: " + name));
    return changes;
  }

  private static boolean isRaisedVersion(Part before, Part now) {
    return now.name().endsWith("VERSION")
        && Integer.parseInt(now.detail().substring(2))
            > Integer.parseInt(before.detail().substring(2));
  }

  @Test
  void a_version_constant_may_only_rise_and_needs_a_new_feature_level_each_time() {
    List<Part> frozen = List.of(Part.parse("1 File.VERSION = 4"), Part.parse("2 File.VERSION = 5"));

    List<String> accepted =
        Stream.of(
                "2 File.VERSION = 5",
                "2 File.VERSION = 6",
                "3 File.VERSION = 4",
                "3 File.VERSION = 6")
            .filter(line -> changes(frozen, List.of(Part.parse(line)), 3).isEmpty())
            .toList();

    assertEquals(List.of("2 File.VERSION = 5", "3 File.VERSION = 6"), accepted);
  }

  private record Inner(int size) {}

  private record Grown(
      long retyped,
      int unmarked,
      @SinceFeatureLevel(2) Inner marked,
      @SinceFeatureLevel(3) int early) {}

  @Test
  void
      the_check_reports_added_retyped_and_removed_fields_but_accepts_a_field_with_a_new_feature_level() {
    String name = "FormatLevelsTest$Grown";
    List<Part> frozen =
        Stream.of(" record", ".retyped int", ".removed int")
            .map(it -> Part.parse("1 " + name + it))
            .toList();

    List<String> changes = changes(frozen, new Formats().add(Grown.class, 1).parts(), 2);

    assertEquals(
        List.of(
            "its level is not in FeatureLevel: 3 Grown.early int",
            "changed: '1 Grown.retyped int' is now '1 Grown.retyped long'",
            "new, without a new level: Grown.unmarked",
            "gone: Grown.removed"),
        changes.stream().map(it -> it.replace(name, "Grown")).toList());
  }
}
