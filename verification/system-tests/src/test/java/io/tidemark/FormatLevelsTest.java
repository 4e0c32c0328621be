package io.tidemark;

import static java.util.stream.Collectors.toMap;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.remote.PriorityMessage;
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
class FormatLevelsTest {
  private static final Path FILE = Path.of("src/test/resources/formats/levels.txt");
  private static final String ADVICE =
      """
      A format has changed, so a rolling upgrade could fail:
        %s
      What to do (docs/internals/changing-formats.md):
      - For a new part, add level %s to FeatureLevel (ALL and MAX) unless it is there. Put @SinceFeatureLevel(%2$s) on the record, field or constant.
        Use the part only when image.features().allows(%2$s).
      - Put back a part that is gone or changed, and add a new one beside it. If only its name in Java has changed, edit its line in verification/system-tests/%s.
      - Only if no release has level %s yet, you may instead write that file again:
        mvn test -pl verification/system-tests -am -Dsurefire.failIfNoSpecifiedTests=false -Dtest=FormatLevelsTest -Dtidemark.formats=write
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
          // Of this wrapper, only the content is sent.
          .filter(type -> !type.isAssignableTo(PriorityMessage.class))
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
          NodeReport.class);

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
    if ("write".equals(System.getProperty("tidemark.formats"))) {
      Files.write(FILE, current.stream().map(Part::toString).toList());
    }
    List<Part> frozen = Files.readAllLines(FILE).stream().map(Part::parse).toList();
    int level = highestLevel(frozen);

    List<String> changes = changes(frozen, current, BuildVersion.CURRENT.maxLevel());

    assertTrue(
        changes.isEmpty(),
        () -> ADVICE.formatted(String.join("\n  ", changes), level + 1, FILE, level));
  }

  private static List<Part> currentParts() {
    Formats formats = new Formats();
    Stream.concat(MESSAGES.stream(), OTHERS.stream()).forEach(type -> formats.add(type, 1));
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
    Map<String, Part> unseen = frozen.stream().collect(toMap(Part::name, it -> it));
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
      } else if (!before.equals(part) && !(hasNewLevel && part.name().endsWith("VERSION"))) {
        changes.add("changed: '%s' is now '%s'".formatted(before, part));
      }
    }
    unseen.keySet().stream().sorted().forEach(name -> changes.add("gone: " + name));
    return changes;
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
