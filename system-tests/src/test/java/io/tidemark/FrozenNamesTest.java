package io.tidemark;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.typesafe.config.ConfigFactory;
import io.tidemark.coordinator.group.GroupRecord;
import io.tidemark.coordinator.transaction.TransactionRecord;
import io.tidemark.management.status.NodeReport;
import io.tidemark.protocol.MetadataRecord;
import io.tidemark.protocol.TransactionRequest;
import io.tidemark.protocol.TransactionResponse;
import io.tidemark.wire.ControlMessage;
import io.tidemark.wire.ReplicaMessage;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The names that CBOR carries, in all modules: control messages with their fields, and the
 * constants of enums. A new name needs a new line in the file. A line may only change before the
 * first release, with {@code -Dtidemark.formats=write}.
 */
class FrozenNamesTest {
  private static final Path FILE = Path.of("src/test/resources/formats/names.txt");

  private static final List<Class<?>> MESSAGES =
      new ClassFileImporter()
              .withImportOption(
                  location ->
                      !location.contains("/test-classes/")
                          && !location.contains("-tests.jar")
                          && !location.contains("Test$")
                          && !location.contains("/kafka/shaded/"))
              .importPackages("io.tidemark")
              .stream()
              .filter(type -> !type.isInterface() && type.isAssignableTo(ControlMessage.class))
              .<Class<?>>map(JavaClass::reflect)
              .toList();

  /** The other types that are written as CBOR. */
  private static final List<Class<?>> OTHERS =
      List.of(
          MetadataRecord.class,
          GroupRecord.class,
          TransactionRecord.class,
          TransactionRequest.class,
          TransactionResponse.class,
          NodeReport.class);

  @Test
  void each_control_message_is_listed_and_has_a_name_of_its_own() {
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

  @Test
  void messages_fields_and_enum_constants_keep_their_names() throws IOException {
    Set<String> names = new TreeSet<>();
    for (Class<?> message : MESSAGES) {
      for (RecordComponent field : message.getRecordComponents()) {
        names.add(nameOf(message) + " " + field.getName());
      }
    }
    Set<Class<?>> reached = new HashSet<>();
    Stream.concat(MESSAGES.stream(), OTHERS.stream()).forEach(type -> reach(type, reached));
    for (Class<?> type : reached) {
      if (type.isEnum()) {
        String owner = type.getName().substring(type.getPackageName().length() + 1);
        Stream.of(type.getEnumConstants())
            .forEach(it -> names.add(owner + " " + ((Enum<?>) it).name()));
      }
    }
    if ("write".equals(System.getProperty("tidemark.formats"))) {
      Files.write(FILE, names);
    }

    List<String> frozen = Files.readAllLines(FILE);
    assertEquals(
        List.of(),
        frozen.stream().filter(it -> !names.contains(it)).toList(),
        "names that other releases use are gone");
    assertEquals(
        List.of(),
        names.stream().filter(it -> !frozen.contains(it)).toList(),
        "add these to " + FILE);
  }

  private static String nameOf(Class<?> message) {
    return message.getAnnotation(ControlMessage.Name.class).value();
  }

  /** Collects the types that a value can contain. The data path has codes instead of names. */
  private static void reach(Type type, Set<Class<?>> reached) {
    if (type instanceof ParameterizedType generic) {
      reach(generic.getRawType(), reached);
      Stream.of(generic.getActualTypeArguments()).forEach(it -> reach(it, reached));
    } else if (type instanceof Class<?> plain
        && !ReplicaMessage.Data.class.isAssignableFrom(plain)
        && reached.add(plain)) {
      if (plain.isSealed()) {
        Stream.of(plain.getPermittedSubclasses()).forEach(it -> reach(it, reached));
      } else if (plain.isRecord()) {
        Stream.of(plain.getRecordComponents()).forEach(it -> reach(it.getGenericType(), reached));
      }
    }
  }
}
