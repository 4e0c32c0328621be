package io.tidemark.serialization.internal;

import akka.serialization.Serialization;
import akka.serialization.Serializer;
import akka.serialization.SerializerWithStringManifest;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigObject;
import io.tidemark.internal.text.Redaction;
import io.tidemark.internal.text.RejectedValueException;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks bytes from a client before an Akka serializer reads them. Akka's serializers expect their
 * input to come from another node. They decompress it without a limit, and several of them pass a
 * part of it on to whichever serializer the input names. A few bytes could thus exhaust the heap or
 * the stack. This class is thread-safe.
 *
 * <p>Invariant: a value that passes expands only within {@link CompressedValueLimit} and, if it is
 * for Jackson, {@link DocumentBudget}. None of Akka's serializers passes it on to another. What an
 * application's own serializer does with the content is up to the application.
 */
public final class SerializerInputCheck {
  private static final int MAX_DEPTH = 100;

  /** The field in which {@code AkkaSerializationDeserializer} finds an embedded value's class. */
  private static final String EMBEDDED_MANIFEST_FIELD = "serManifest";

  private static final String JACKSON_SETTINGS = "akka.serialization.jackson";
  private static final Pattern CLASS_NAME =
      Pattern.compile("\\p{javaJavaIdentifierPart}[\\p{javaJavaIdentifierPart}.]*+");

  private enum Kind {
    /** Neither decompresses its input nor passes it on. */
    PLAIN,
    JACKSON,
    /** Any other serializer of Akka. The list is of the safe ones, because Akka adds new ones. */
    UNSAFE,
    APPLICATION
  }

  private static final Map<String, Kind> SAFE_AKKA_SERIALIZERS =
      Map.ofEntries(
          Map.entry("akka.serialization.BooleanSerializer", Kind.PLAIN),
          Map.entry("akka.serialization.ByteArraySerializer", Kind.PLAIN),
          Map.entry("akka.serialization.ByteStringSerializer", Kind.PLAIN),
          Map.entry("akka.serialization.IntSerializer", Kind.PLAIN),
          Map.entry("akka.serialization.LongSerializer", Kind.PLAIN),
          Map.entry("akka.serialization.StringSerializer", Kind.PLAIN),
          Map.entry("akka.remote.serialization.ProtobufSerializer", Kind.PLAIN),
          Map.entry("akka.serialization.jackson.JacksonCborSerializer", Kind.JACKSON),
          Map.entry("akka.serialization.jackson.JacksonJsonSerializer", Kind.JACKSON));

  private final Serialization serialization;

  /** The class names that have passed. The class path and the configuration bound their number. */
  private final Set<String> knownClasses = ConcurrentHashMap.newKeySet();

  private final Map<Serializer, JacksonReader> jacksonReaders = new ConcurrentHashMap<>();

  public SerializerInputCheck(Serialization serialization) {
    this.serialization = serialization;
  }

  /**
   * Verifies that a serializer can read a value with bounded memory and stack.
   *
   * @throws IllegalArgumentException with the reason if it cannot
   */
  public void check(Serializer serializer, String manifest, byte[] bytes) {
    Kind kind = kindOf(serializer);
    if (kind == Kind.UNSAFE) {
      throw new RejectedValueException(
          "%s is not safe for bytes from a client; use a class of your own, and bind it to Jackson, Protocol Buffers or your own serializer"
              .formatted(serializer.getClass().getName()));
    }
    if (kind == Kind.JACKSON) {
      int versionStart = manifest.lastIndexOf('#');
      checkClassIsKnown(versionStart < 0 ? manifest : manifest.substring(0, versionStart));
    } else if (!(serializer instanceof SerializerWithStringManifest)) {
      checkClassIsKnown(manifest);
    }
    // An application's serializer may delegate to Akka's Jackson serializer.
    if (kind != Kind.PLAIN) {
      CompressedValueLimit.check(bytes);
    }
    if (kind == Kind.JACKSON) {
      checkStructure(jacksonReaders.computeIfAbsent(serializer, JacksonReader::of), bytes);
    }
  }

  private static Kind kindOf(Serializer serializer) {
    String name = serializer.getClass().getName();
    return SAFE_AKKA_SERIALIZERS.getOrDefault(
        name, name.startsWith("akka.") ? Kind.UNSAFE : Kind.APPLICATION);
  }

  /**
   * Rejects a made-up class name before Akka tries to load it. A class loader keeps a lock object
   * for every name that it is asked for, so each such record would leak memory.
   */
  private void checkClassIsKnown(String name) {
    if (name.isEmpty() || knownClasses.contains(name)) {
      return;
    }
    ClassLoader loader = serialization.system().dynamicAccess().classLoader();
    boolean exists =
        CLASS_NAME.matcher(name).matches()
            && !name.contains("..")
            && loader.getResource(name.replace('.', '/') + ".class") != null;
    if (!exists && !hasJacksonMigration(name)) {
      throw new RejectedValueException(
          "the manifest names the class '%.200s', which does not exist here and has no JacksonMigration"
              .formatted(name));
    }
    knownClasses.add(name);
  }

  /** Looks for a migration in the settings of all Jackson serializers, and in those of each one. */
  private boolean hasJacksonMigration(String className) {
    Config config = serialization.system().settings().config();
    if (!config.hasPath(JACKSON_SETTINGS)) {
      return false;
    }
    ConfigObject common = config.getObject(JACKSON_SETTINGS);
    return Stream.concat(Stream.of(common), common.values().stream())
        .anyMatch(
            section ->
                section instanceof ConfigObject settings
                    && settings.get("migrations") instanceof ConfigObject migrations
                    && migrations.containsKey(className));
  }

  /** Reads the document's tokens, which takes no stack, without creating any of its objects. */
  private static void checkStructure(JacksonReader reader, byte[] bytes) {
    try (JsonParser parser = reader.mapper().createParser(reader.decompress().apply(bytes))) {
      DocumentBudget budget = new DocumentBudget();
      int depth = 0;
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        budget.charge(token, parser);
        if (token.isStructStart() && ++depth > MAX_DEPTH) {
          throw new RejectedValueException(
              "the value is nested more than %s levels deep; use a flatter structure"
                  .formatted(MAX_DEPTH));
        } else if (token.isStructEnd()) {
          depth--;
        } else if (token == JsonToken.FIELD_NAME
            && parser.currentName().equals(EMBEDDED_MANIFEST_FIELD)) {
          throw new RejectedValueException(
              "the value has a field '%s', with which a client could choose any serializer; do not use that name, or AkkaSerializationSerializer"
                  .formatted(EMBEDDED_MANIFEST_FIELD));
        }
      }
    } catch (IOException e) {
      throw new RejectedValueException("the value is malformed: " + Redaction.describe(e));
    }
  }

  /**
   * The parts of one of Akka's Jackson serializers with which it reads a document. Using the same
   * ones ensures that the check sees what the serializer will see. They are found by reflection,
   * because Tidemark does not depend on that module of Akka.
   */
  private record JacksonReader(ObjectMapper mapper, Function<byte[], byte[]> decompress) {
    static JacksonReader of(Serializer serializer) {
      try {
        var decompress = serializer.getClass().getMethod("decompress", byte[].class);
        return new JacksonReader(
            (ObjectMapper) serializer.getClass().getMethod("objectMapper").invoke(serializer),
            bytes -> {
              try {
                return (byte[]) decompress.invoke(serializer, (Object) bytes);
              } catch (InvocationTargetException e) {
                if (e.getCause() instanceof Error error) {
                  throw error;
                }
                throw new RejectedValueException(
                    "the value cannot be decompressed: "
                        + Redaction.describe(Objects.requireNonNullElse(e.getCause(), e)));
              } catch (IllegalAccessException e) {
                throw unsupportedVersion(e);
              }
            });
      } catch (ReflectiveOperationException e) {
        throw unsupportedVersion(e);
      }
    }

    /** Returns an error instead of an exception, so that no consumer skips the record as bad. */
    private static LinkageError unsupportedVersion(ReflectiveOperationException cause) {
      return new LinkageError(
          "Tidemark does not support this version of Akka's Jackson serializer; see docs/installing.md",
          cause);
    }
  }
}
