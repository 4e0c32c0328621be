package io.tidemark.machines.internal.codec;

import akka.actor.typed.ActorSystem;
import akka.serialization.DisabledJavaSerializer;
import akka.serialization.JavaSerializer;
import akka.serialization.Serialization;
import akka.serialization.Serialization$;
import akka.serialization.SerializationExtension;
import akka.serialization.Serializer;
import akka.serialization.SerializerWithStringManifest;
import com.fasterxml.jackson.databind.JavaType;
import com.typesafe.config.ConfigUtil;
import io.tidemark.internal.text.Redaction;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.ContainerTypes;
import io.tidemark.machines.internal.codec.schema.EnumConstants;
import io.tidemark.machines.internal.codec.schema.ScalarFormat;
import io.tidemark.machines.internal.codec.schema.SchemaHistory;
import io.tidemark.machines.internal.codec.schema.StructuralEquality;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.serialization.internal.SerializerInputCheck;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Stores a state machine's values with an Akka serializer instead of Tidemark's JSON, if the
 * application has bound their class in {@code serialization-bindings}. This class is thread-safe.
 *
 * <p>Such a serializer might silently lose data, and replicas would then compute different states.
 * Every value is therefore read back and compared when it is written.
 *
 * <p>The bytes are stored with the label "ID:FIELDS:MANIFEST". ID identifies the serializer, and
 * FIELDS is a hash that reveals later changes to the class's fields. MANIFEST is empty unless the
 * serializer is a {@link SerializerWithStringManifest}.
 */
public final class AkkaSerializerBindings {
  private static final int MAX_MANIFEST_LENGTH = 500;
  private static final int MAX_VALIDATED_MANIFESTS = 1_000;

  /** The hash of each class's field names and field types, as it appears in the label. */
  private static final ClassValue<String> FIELD_HASHES =
      new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
          return Integer.toUnsignedString(
              describeFields(TypeIntrospection.javaTypeOf(type), new HashSet<>()).hashCode(),
              Character.MAX_RADIX);
        }
      };

  private record Manifest(Class<?> type, String text) {}

  /** Akka's serialization extension, or null if there is no actor system and thus no binding. */
  private final @Nullable Serialization serialization;

  private final @Nullable SerializerInputCheck inputCheck;
  private final ClassLoader loader;
  private final Map<Class<?>, Optional<Serializer>> bindings = new ConcurrentHashMap<>();

  /** The manifests that have passed validation, which is too slow to repeat for each request. */
  private final Set<Manifest> validatedManifests = ConcurrentHashMap.newKeySet();

  /** Uses the serializer bindings and the class loader of an actor system. */
  public AkkaSerializerBindings(ActorSystem<?> system) {
    this(SerializationExtension.get(system.classicSystem()), system.dynamicAccess().classLoader());
  }

  /** Creates an instance without bindings, so that all values are stored as JSON. */
  public AkkaSerializerBindings(ClassLoader loader) {
    this(null, loader);
  }

  private AkkaSerializerBindings(@Nullable Serialization serialization, ClassLoader loader) {
    this.serialization = serialization;
    this.inputCheck = serialization == null ? null : new SerializerInputCheck(serialization);
    this.loader = loader;
  }

  ClassLoader loader() {
    return loader;
  }

  private Serialization requireSerialization() {
    if (serialization == null) {
      throw new IllegalStateException(
          "a class can only have a serializer if there is an actor system");
    }
    return serialization;
  }

  /** Returns the bound serializer, or null if the class is stored as JSON. */
  @Nullable Serializer serializerFor(Class<?> type) {
    if (serialization == null) {
      return null;
    }
    Optional<Serializer> cached = bindings.get(type);
    return (cached != null ? cached : bindings.computeIfAbsent(type, this::findSerializer))
        .orElse(null);
  }

  /**
   * Looks up the serializer to which the application has bound a class. Standard classes stay JSON
   * even if Akka binds them. The bindings are checked first, because a lookup that finds only Java
   * serialization logs a warning.
   */
  private Optional<Serializer> findSerializer(Class<?> type) {
    boolean isBound =
        !ScalarFormat.ALL.containsKey(type)
            && ContainerTypes.assignableTo(type).isEmpty()
            && CollectionConverters.asJava(requireSerialization().bindings()).stream()
                .anyMatch(it -> it._1().isAssignableFrom(type) && !isJavaSerializer(it._2()));
    if (!isBound) {
      return Optional.empty();
    }
    try {
      return Optional.of(requireSerialization().serializerFor(type))
          .filter(it -> !isJavaSerializer(it));
    } catch (NotSerializableException e) {
      return Optional.empty();
    }
  }

  private static boolean isJavaSerializer(Serializer serializer) {
    return serializer instanceof JavaSerializer || serializer instanceof DisabledJavaSerializer;
  }

  /** Serializes and verifies a value. The payload's type is the prefix followed by the label. */
  Payload write(Serializer serializer, String prefix, Object value, Class<?> type) {
    String manifest = manifestOf(serializer, value);
    byte[] bytes = serialize(serializer, value);
    StructuralEquality.requireExactCopy(
        value,
        deserialize(serializer, bytes, manifest, type),
        "let it keep each field that is not transient, or remove the binding");
    return new Payload(
        prefix + serializer.identifier() + ':' + FIELD_HASHES.get(type) + ':' + manifest,
        ByteBuffer.wrap(bytes));
  }

  /**
   * Validates a value from a client, which could otherwise select any serializer, name any class in
   * the manifest and have the node instantiate it, or make the serializer exhaust the memory.
   */
  void validateUntrusted(String label, byte[] bytes, Class<?> type, SchemaHistory changes) {
    String[] parts = label.split(":", 3);
    Serializer boundSerializer = serializerFor(type);
    if (inputCheck == null
        || boundSerializer == null
        || boundSerializer.identifier() != Integer.parseInt(parts[0])) {
      throw unknownSerializer(parts[0]);
    }
    validateManifest(new Manifest(type, parts[2]), changes);
    inputCheck.check(boundSerializer, parts[2], bytes);
  }

  private void validateManifest(Manifest manifest, SchemaHistory changes) {
    if (validatedManifests.contains(manifest)) {
      return;
    }
    // "[L" begins the name of an array class, which would hide the name of its element class.
    if (manifest.text().length() > MAX_MANIFEST_LENGTH
        || manifest.text().contains("[L")
        || classesNamedBy(manifest).anyMatch(it -> !isNameOf(manifest.type(), it, changes))) {
      throw new CodecException(
          "the manifest '%.200s' names another class; declare a former name with SchemaChange.renameClass",
          manifest.text());
    }
    if (validatedManifests.size() < MAX_VALIDATED_MANIFESTS) {
      validatedManifests.add(manifest);
    }
  }

  /**
   * Returns the existing classes that the manifest could name, either in full or relative to the
   * declared class. No class is loaded.
   */
  private Stream<String> classesNamedBy(Manifest manifest) {
    String outerClassPrefix = manifest.type().getName().replaceFirst("[^.$]*\\$?$", "");
    String packagePrefix = manifest.type().getName().replaceFirst("[^.]*$", "");
    return Stream.of(manifest.text().split("[^\\p{javaJavaIdentifierPart}.]+"))
        .filter(it -> !it.isEmpty())
        .flatMap(
            it ->
                outerClassPrefix.equals(packagePrefix + it + '$') && !it.equals(manifest.text())
                    ? Stream.empty()
                    : Stream.of(it, outerClassPrefix + it, packagePrefix + it))
        .filter(it -> loader.getResource(it.replace('.', '/') + ".class") != null);
  }

  /** Returns whether a name is the class's current name or a declared former name. */
  private static boolean isNameOf(Class<?> type, String name, SchemaHistory changes) {
    return type.getName().equals(name)
        || type.getName().equals(name + '$')
        || changes.formerNamesOf(type).anyMatch(name::equals);
  }

  /**
   * Deserializes a value. If the class's fields have changed since it was written, the serializer
   * might silently drop data. It must then either reproduce the same bytes or use a new manifest,
   * as it does after a {@code JacksonMigration}.
   */
  Object read(String label, byte[] bytes, Class<?> type) {
    String[] parts = label.split(":", 3);
    Integer id = Integer.valueOf(parts[0]);
    if (serialization == null || !serialization.serializerByIdentity().contains(id)) {
      throw unknownSerializer(parts[0]);
    }
    Serializer serializer = serialization.serializerByIdentity().apply(id);
    Object value = deserialize(serializer, bytes, parts[2], type);
    String currentManifest = manifestOf(serializer, value);
    // For a class without a migration, Akka's Jackson ignores the stored version.
    if (parts[2].startsWith(currentManifest)
        && parts[2].startsWith("#", currentManifest.length())
        && !hasJacksonMigration(currentManifest)) {
      throw new CodecException(
          "%s has no JacksonMigration for the stored version %.10s; run the release that wrote it",
          type.getSimpleName(), parts[2].substring(currentManifest.length() + 1));
    }
    if (!parts[1].equals(FIELD_HASHES.get(type))
        && parts[2].equals(currentManifest)
        && !Arrays.equals(bytes, serialize(serializer, value))) {
      throw new CodecException(
          "%s had other fields than %.300s, and its serializer has not noticed that; run the release that wrote it, or give the new form another manifest, as a JacksonMigration does",
          type.getSimpleName(),
          describeFields(TypeIntrospection.javaTypeOf(type), new HashSet<>()));
    }
    return value;
  }

  private boolean hasJacksonMigration(String className) {
    return requireSerialization()
        .system()
        .settings()
        .config()
        .hasPath("akka.serialization.jackson.migrations." + ConfigUtil.quoteString(className));
  }

  private static CodecException unknownSerializer(String id) {
    return new CodecException(
        "it was written by Akka's serializer %.20s; give it the same binding on all nodes", id);
  }

  private static String manifestOf(Serializer serializer, Object value) {
    return serializer instanceof SerializerWithStringManifest it ? it.manifest(value) : "";
  }

  private byte[] serialize(Serializer serializer, Object value) {
    return Serialization$.MODULE$.withTransportInformation(
        requireSerialization().system(), () -> serializer.toBinary(value));
  }

  private Object deserialize(Serializer serializer, byte[] bytes, String manifest, Class<?> type) {
    String effectiveManifest = "";
    if (serializer instanceof SerializerWithStringManifest) {
      effectiveManifest = manifest;
    } else if (serializer.includeManifest()) {
      effectiveManifest = type.getName();
    }
    scala.util.Try<Object> result =
        requireSerialization().deserialize(bytes, serializer.identifier(), effectiveManifest);
    if (result.isFailure() || !type.isInstance(result.get())) {
      throw new CodecException(
          "%s returns no %s, but %.300s",
          serializer.getClass().getName(),
          type.getSimpleName(),
          result.isFailure()
              ? Redaction.describe(result.failed().get())
              : classNameOf(result.get()));
    }
    return result.get();
  }

  private static String classNameOf(@Nullable Object value) {
    return value == null ? "null" : "a " + value.getClass().getName();
  }

  /**
   * Describes the names and types of all fields, recursively. It omits the names of the
   * application's classes, so that renaming a class does not look like a change to its fields.
   */
  private static String describeFields(JavaType type, Set<Class<?>> visited) {
    Class<?> raw = type.getRawClass();
    List<String> parts = new ArrayList<>();
    (raw.isArray() ? List.of(type.getContentType()) : type.getBindings().getTypeParameters())
        .forEach(it -> parts.add(describeFields(it, visited)));
    if (TypeIntrospection.isPlatformClass(raw) || type.isContainerType()) {
      return raw.getSimpleName() + (parts.isEmpty() ? "" : parts.toString());
    }
    parts.addAll(EnumConstants.constantsOf(raw).keySet());
    if (!raw.isEnum() && visited.add(raw)) {
      TypeIntrospection.fieldsOf(raw)
          .forEach(
              it ->
                  parts.add(
                      it.getName()
                          + ' '
                          + describeFields(TypeIntrospection.fieldTypeOf(it, type), visited)));
      TypeIntrospection.concreteClassesOf(raw).stream()
          .filter(it -> it != raw)
          .sorted(Comparator.comparing(Class::getSimpleName))
          .forEach(it -> parts.add(describeFields(TypeIntrospection.javaTypeOf(it), visited)));
    }
    return parts.toString();
  }
}
