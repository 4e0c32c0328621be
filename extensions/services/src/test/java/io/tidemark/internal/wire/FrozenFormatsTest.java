package io.tidemark.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.javadsl.Adapter;
import akka.serialization.Serialization;
import akka.serialization.SerializationExtension;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecordCodec;
import io.tidemark.internal.metadata.MetadataRecordCodec;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.version.RequiredFeatureLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * What the first version wrote is read by all later ones: a record or message of each kind, and its
 * values.
 */
class FrozenFormatsTest {
  private static final Path FILE = Path.of("src/test/resources/formats/version-1.txt");

  /** Messages that were never stored, and that no node with which this build can talk sends. */
  private static final List<String> RETIRED_MESSAGES = List.of("replica-locate", "replica-located");

  private static ActorTestKit kit;
  private static Serialization serialization;

  @BeforeAll
  static void start() {
    kit = ActorTestKit.create();
    serialization = SerializationExtension.get(Adapter.toClassic(kit.system()));
  }

  @AfterAll
  static void stop() {
    kit.shutdownTestKit();
  }

  private static Object read(String kind, String manifest, byte[] bytes) {
    return switch (kind) {
      case "metadata" -> MetadataRecordCodec.decode(bytes);
      case "group" -> GroupRecordCodec.decode(bytes);
      case "7216002" -> new WireSerializer(serialization.system()).fromBinary(bytes, manifest);
      default -> serialization.deserialize(bytes, Integer.parseInt(kind), manifest).get();
    };
  }

  /** One of each kind. */
  private static Stream<Object> samples() {
    Samples samples = new Samples(kit.createTestProbe().ref()).withoutLaterLists();
    Stream<Class<?>> messages =
        Stream.of(ReplicaMessage.class, BrokerMessage.class)
            .flatMap(type -> Arrays.stream(type.getDeclaredClasses()))
            .filter(type -> type.isRecord())
            .sorted(Comparator.comparing(Class::getName));
    return Stream.concat(Stream.of(MetadataRecord.class, GroupRecord.class), messages)
        .flatMap(samples::all);
  }

  /** The records that a text is made of, by their names. */
  private static List<String> recordsIn(String text) {
    return Pattern.compile("\\w+(?=\\[)").matcher(text).results().map(MatchResult::group).toList();
  }

  @Test
  void every_record_and_message_type_of_level_1_has_a_sample_in_the_version_1_file()
      throws IOException {
    Set<List<String>> frozen =
        Files.readAllLines(FILE).stream()
            .map(line -> recordsIn(line.split(" ", 4)[3]))
            .collect(Collectors.toSet());

    samples()
        .filter(sample -> RequiredFeatureLevel.of(sample) == 1)
        .map(sample -> recordsIn(sample.toString()))
        .forEach(kind -> assertTrue(frozen.contains(kind), () -> kind + " is not in " + FILE));
  }

  /** Each {@code name=value}; a ref is another one in each run. */
  private static List<String> fieldsIn(String text) {
    List<String> fields = new ArrayList<>(List.of(text.split("[\\[\\], {}]+")));
    fields.removeIf(
        field -> !field.contains("=") || field.contains("Actor") || field.endsWith("="));
    return fields;
  }

  @Test
  void all_data_written_by_version_1_decodes_to_the_same_values() throws IOException {
    List<String> lines = Files.readAllLines(FILE);
    assertThat(lines.size()).as(lines.size() + " lines").isGreaterThan(40);
    for (String line : lines) {
      String[] parts = line.split(" ", 4);

      if (RETIRED_MESSAGES.contains(parts[1])) {
        continue;
      }
      Object found = read(parts[0], parts[1], HexFormat.of().parseHex(parts[2]));

      List<String> missing = fieldsIn(parts[3]);
      missing.removeAll(fieldsIn(found.toString()));
      assertTrue(missing.isEmpty(), () -> found + " lacks " + missing);
    }
  }
}
