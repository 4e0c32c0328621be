package io.tidemark.machines.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.Done;
import akka.serialization.Serializer;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.machines.internal.codec.json.CallerValueLimits;
import io.tidemark.machines.internal.codec.json.JsonFormatResolver;
import io.tidemark.machines.internal.codec.json.JsonFormatRunner;
import io.tidemark.machines.internal.codec.json.NeedsNewerVersionException;
import io.tidemark.machines.internal.codec.json.ObjectFormat;
import io.tidemark.machines.internal.codec.json.PolymorphicFormat;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.ContainerTypes;
import io.tidemark.machines.internal.codec.schema.EnumConstants;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import io.tidemark.machines.internal.codec.schema.ScalarFormat;
import io.tidemark.machines.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machines.internal.codec.schema.SchemaHistory;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.UnreadablePayloadException;
import io.tidemark.machines.internal.reflect.ValueConverters;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Serializes one category of a state machine type's values, such as its events or its commands.
 * This class is thread-safe.
 *
 * <p>During a rolling upgrade or after a rollback, older releases read what newer ones wrote. Each
 * value is therefore written in the oldest schema version that loses no information. If version 2
 * adds a field with the default 0, a value with 0 in that field is still written as version 1.
 *
 * <p>The bytes are stored with a label ({@link Payload#type}) such as {@code Deposited@2}, which
 * gives the class and the schema version. Version 1 is omitted, and so is the class if the value is
 * declared as a standard type such as {@code Long}. If an Akka serializer wrote the bytes, '#' and
 * a description of that serializer follow.
 */
public final class ValueCodec {
  private static final Payload NULL = new Payload("-", LengthPrefixedList.EMPTY);

  /** The short encoding of {@code Done}, the usual reply. Its label cannot be a class name. */
  private static final Payload DONE = new Payload("+", LengthPrefixedList.EMPTY);

  /**
   * The formats of one schema version.
   *
   * @param impliedFormat the format of values whose label omits the class, or null if it is never
   *     omitted
   */
  private record SchemaVersion(
      String suffix, PolymorphicFormat cases, @Nullable JsonFormat impliedFormat) {}

  /**
   * Creates the codecs of one state machine type. Each method rejects classes that cannot be
   * stored.
   */
  public static final class Factory {
    final String owner;
    private final SchemaHistory changes;
    private final AkkaSerializerBindings bindings;

    /** The formats for JSON from clients, by schema version. Version 1 is always present. */
    private final NavigableMap<Integer, JsonFormatResolver> untrustedFormats = new TreeMap<>();

    /** The formats for JSON that nodes have written, with the same schema versions. */
    private final NavigableMap<Integer, JsonFormatResolver> trustedFormats = new TreeMap<>();

    /**
     * Validates the schema changes, and prepares the JSON formats of each schema version.
     *
     * @param owner names the codecs' user in error messages, such as "machine type 'show'"
     */
    public Factory(String owner, SchemaHistory changes, AkkaSerializerBindings bindings) {
      this.owner = owner;
      this.changes = changes;
      this.bindings = bindings;
      addVersion(1);
      changes.steps().forEach(it -> addVersion(it.version()));
      try {
        changes.steps().forEach(this::validateChange);
        AmbiguousSchemaChangeCheck.validate(changes, bindings.loader());
      } catch (CodecException e) {
        throw new CodecException("%s has an invalid schema change: %s", owner, e.getMessage());
      }
    }

    private void addVersion(int version) {
      untrustedFormats.put(
          version,
          new JsonFormatResolver(
              changes.after(version),
              PolymorphicFormat.UndeclaredClasses.STANDARD,
              bindings.loader()));
      trustedFormats.put(
          version,
          new JsonFormatResolver(
              changes.after(version), PolymorphicFormat.UndeclaredClasses.ALL, bindings.loader()));
    }

    /**
     * Rejects a schema change that would have no effect, for example on a class with its own
     * serializer.
     */
    private void validateChange(SchemaChangeStep change) {
      Class<?> type = change.type();
      if (!changes.contentChangesOf(type).contains(change)) {
        return;
      }
      if (bindings.serializerFor(type) != null || TypeIntrospection.isPlatformClass(type)) {
        throw new CodecException(
            "%s has a serializer of its own; handle its schema evolution there, or convert"
                + " the class around it",
            type.getName());
      }
      if (changes.fieldChangesOf(type).contains(change)
          && !EnumConstants.isEnum(type)
          && !(trustedFormats
                  .lastEntry()
                  .getValue()
                  .forExactType(TypeIntrospection.javaTypeOf(type))
              instanceof ObjectFormat)) {
        throw new CodecException("%s is not stored by its fields; use convert", type.getName());
      }
      trustedFormats.values().forEach(it -> it.forDeclaredType(TypeIntrospection.javaTypeOf(type)));
    }

    /**
     * Returns a codec for commands and queries. Clients supply their bytes, so it instantiates only
     * declared and standard classes.
     */
    public ValueCodec forCommandsAndQueries(Collection<Class<?>> classes) {
      return create(
          "a command or query",
          true,
          TypeIntrospection.javaTypeOf(Object.class),
          classes,
          PolymorphicFormat.UndeclaredClasses.NONE);
    }

    public ValueCodec forEvents(Collection<Class<?>> classes) {
      return create(
          "an event",
          false,
          TypeIntrospection.javaTypeOf(Object.class),
          classes,
          PolymorphicFormat.UndeclaredClasses.NONE);
    }

    /**
     * Returns a codec for states, which declares the empty state's class and the other
     * implementations of its sealed supertypes.
     */
    ValueCodec forStates(Object emptyState) {
      ValueConverters.Converter converter = changes.converters().find(emptyState.getClass());
      return create(
          "a state",
          false,
          TypeIntrospection.javaTypeOf(Object.class),
          TypeIntrospection.familyOf(
                  converter == null
                      ? TypeIntrospection.storedClassOf(emptyState)
                      : converter.type())
              // The superclasses of a converted class need not be storable.
              .filter(
                  it ->
                      converter == null
                          || it == converter.type()
                          || !it.isAssignableFrom(converter.type()))
              .filter(it -> ContainerTypes.assignableTo(it).isEmpty())
              .toList(),
          PolymorphicFormat.UndeclaredClasses.ALL);
    }

    /** Returns a codec for the replies to one class of command or query. */
    public ValueCodec forReplies(Class<?> requestClass, JavaType declared) {
      return forDeclaredType(
          "the reply to " + requestClass.getSimpleName(),
          false,
          declared,
          PolymorphicFormat.UndeclaredClasses.ALL);
    }

    /**
     * Returns a codec for untrusted values that clients store, such as those of a replicated map.
     */
    public ValueCodec forUntrustedValues(Class<?> type) {
      if (TypeIntrospection.isAbstract(type)) {
        // Resolving the format rejects an abstract type whose implementations are unknown.
        untrustedFormats
            .firstEntry()
            .getValue()
            .forDeclaredType(TypeIntrospection.javaTypeOf(type));
      }
      return forDeclaredType(
          "a value",
          true,
          TypeIntrospection.javaTypeOf(TypeIntrospection.boxed(type)),
          PolymorphicFormat.UndeclaredClasses.STANDARD);
    }

    /**
     * Returns a codec for the values of a declared type, including all implementations if it is
     * sealed.
     */
    private ValueCodec forDeclaredType(
        String description,
        boolean isUntrusted,
        JavaType type,
        PolymorphicFormat.UndeclaredClasses undeclaredClasses) {
      if (isClassImplied(type.getRawClass())) {
        return create(description, isUntrusted, type, List.of(), undeclaredClasses);
      }
      List<Class<?>> cases =
          TypeIntrospection.concreteClassesOf(type.getRawClass()).stream()
              .filter(
                  it -> !TypeIntrospection.isAbstract(it) && !TypeIntrospection.isTooGeneral(it))
              .toList();
      return create(description, isUntrusted, type, cases, undeclaredClasses);
    }

    /**
     * Returns whether the label omits the class for values of this declared type. The application's
     * classes are always named, so that one is never read as another.
     */
    private static boolean isClassImplied(Class<?> type) {
      return ScalarFormat.ALL.containsKey(type)
          || (!TypeIntrospection.isTooGeneral(type)
              && !ContainerTypes.assignableTo(type).isEmpty());
    }

    /**
     * Creates a codec, and resolves the formats of its classes in every schema version, so that a
     * class that cannot be stored is rejected at startup.
     *
     * @param description names the values in error messages, such as "an event"
     * @param isUntrusted whether clients supply the bytes, so that the limits for untrusted input
     *     apply
     * @param undeclaredClasses which classes are accepted in addition to {@code classes}
     */
    private ValueCodec create(
        String description,
        boolean isUntrusted,
        JavaType declared,
        Collection<Class<?>> classes,
        PolymorphicFormat.UndeclaredClasses undeclaredClasses) {
      List<SchemaVersion> versions = new ArrayList<>();
      try {
        (isUntrusted ? untrustedFormats : trustedFormats)
            .forEach(
                (version, formats) -> {
                  PolymorphicFormat cases =
                      formats.createPolymorphicFormat(declared, undeclaredClasses);
                  for (Class<?> each : classes) {
                    JavaType type = cases.declare(each).type();
                    changes.requireNoSupertypeConversion(each);
                    if (bindings.serializerFor(each) == null) {
                      formats.forExactType(type);
                    } else {
                      changes.requireNoNestedConversion(type);
                    }
                  }
                  versions.add(
                      new SchemaVersion(
                          version == 1 ? "" : "@" + version,
                          cases,
                          isClassImplied(declared.getRawClass())
                              ? formats.forDeclaredType(declared)
                              : null));
                });
      } catch (CodecException e) {
        throw new CodecException("%s cannot store %s: %s", owner, description, e.getMessage());
      }
      return new ValueCodec(this, description, isUntrusted, versions);
    }
  }

  private final Factory factory;
  private final String description;
  private final boolean isUntrusted;

  /** The schema versions, oldest first. */
  private final List<SchemaVersion> versions;

  private ValueCodec(
      Factory factory, String description, boolean isUntrusted, List<SchemaVersion> versions) {
    this.factory = factory;
    this.description = description;
    this.isUntrusted = isUntrusted;
    this.versions = versions;
  }

  /**
   * Serializes a value in the oldest schema version that loses no information.
   *
   * @throws IllegalArgumentException if the value could not be read back unchanged
   */
  public Payload encode(@Nullable Object value) {
    if (value == null) {
      return NULL;
    }
    if (value instanceof Done) {
      return DONE;
    }
    for (SchemaVersion version : versions) {
      try {
        return encode(value, version);
      } catch (NeedsNewerVersionException e) {
        // Try the next version. The newest has no later changes, so it never throws this.
      } catch (IOException | RuntimeException e) {
        throw new CodecException(
            "%s cannot store %s: %s", factory.owner, description, CodecException.reasonOf(e));
      }
    }
    throw new IllegalStateException("no schema version can represent " + value.getClass());
  }

  private Payload encode(Object value, SchemaVersion version) throws IOException {
    if (version.impliedFormat() != null) {
      return encodeJson(version.suffix(), value, version.impliedFormat());
    }
    Class<?> storedClass = TypeIntrospection.storedClassOf(value);
    PolymorphicFormat.Case storedCase = version.cases().caseFor(value, storedClass);
    String name = storedCase.name().concat(version.suffix());
    Serializer serializer = factory.bindings.serializerFor(storedClass);
    if (serializer == null) {
      return encodeJson(name, value, storedCase.format());
    }
    Payload payload = factory.bindings.write(serializer, name + '#', value, storedClass);
    if (isUntrusted) {
      // Check on writing too, or a timer could store a command that is rejected when it fires.
      factory.bindings.validateUntrusted(
          payload.type().substring(name.length() + 1),
          ScalarFormat.bytesOf(payload.bytes().duplicate()),
          storedClass,
          factory.changes);
    }
    return payload;
  }

  private Payload encodeJson(String name, Object value, JsonFormat format) throws IOException {
    return new Payload(
        name, checkDepthIfUntrusted(ByteBuffer.wrap(JsonFormatRunner.write(format, value))));
  }

  /** Returns the JSON, after checking its nesting depth if this codec handles untrusted input. */
  private ByteBuffer checkDepthIfUntrusted(ByteBuffer json) {
    if (isUntrusted) {
      CallerValueLimits.checkDepth(json);
    }
    return json;
  }

  /**
   * Deserializes a value, which is null if null was serialized.
   *
   * @throws UnreadablePayloadException if this release cannot read the payload without loss
   */
  public @Nullable Object decode(Payload payload) {
    if (!payload.bytes().hasRemaining() && (payload.equals(DONE) || payload.equals(NULL))) {
      return payload.equals(DONE) ? Done.done() : null;
    }
    try {
      return decode(payload.type(), payload.bytes());
    } catch (IOException | RuntimeException e) {
      throw new UnreadablePayloadException(
          "%s cannot read %s%s: %s"
              .formatted(
                  factory.owner,
                  description,
                  payload.type().isEmpty() ? "" : " (%.100s)".formatted(payload.type()),
                  CodecException.reasonOf(e)));
    }
  }

  /** Deserializes a command, query, event or state, none of which may be null. */
  public Object decodeNonNull(Payload payload) {
    Object value = decode(payload);
    if (value == null) {
      throw new CodecException("%s cannot read %s: it is null", factory.owner, description);
    }
    return value;
  }

  /** Deserializes the bytes with the class, schema version and serializer that the label names. */
  private Object decode(String label, ByteBuffer bytes) throws IOException {
    int serializerStart = label.indexOf('#');
    String nameAndVersion = serializerStart < 0 ? label : label.substring(0, serializerStart);
    int versionStart = nameAndVersion.indexOf('@');
    String name = versionStart < 0 ? nameAndVersion : nameAndVersion.substring(0, versionStart);
    SchemaVersion version =
        versionStart < 0
            ? versions.get(0)
            : versionOf(nameAndVersion.substring(versionStart), bytes);
    if (serializerStart >= 0) {
      Class<?> boundClass = version.cases().caseNamed(name).type().getRawClass();
      String serializerLabel = label.substring(serializerStart + 1);
      byte[] serialized = ScalarFormat.bytesOf(bytes);
      if (isUntrusted) {
        factory.bindings.validateUntrusted(
            serializerLabel, serialized, boundClass, factory.changes);
      }
      return factory.bindings.read(serializerLabel, serialized, boundClass);
    }
    JsonFormat format =
        name.isEmpty() && version.impliedFormat() != null
            ? version.impliedFormat()
            : version.cases().caseNamed(name).format();
    return JsonFormatRunner.read(format, checkDepthIfUntrusted(bytes));
  }

  /**
   * Returns the schema version for a label's suffix, such as "@2". If this release does not know
   * it, the error lists the fields in {@code bytes}.
   */
  private SchemaVersion versionOf(String suffix, ByteBuffer bytes) throws IOException {
    for (SchemaVersion version : versions) {
      if (version.suffix().equals(suffix)) {
        return version;
      }
    }
    throw new CodecException(
        "this code has no schema change to version %.10s, which has the fields %.300s; run the release that wrote it",
        suffix.substring(1), fieldNamesOf(ScalarFormat.bytesOf(checkDepthIfUntrusted(bytes))));
  }

  /** Returns the top-level field names of a JSON object. */
  private static List<String> fieldNamesOf(byte[] json) throws IOException {
    List<String> names = new ArrayList<>();
    try (JsonParser in = JsonFormatRunner.FACTORY.createParser(new String(json, UTF_8))) {
      in.nextToken();
      while (in.nextToken() == JsonToken.FIELD_NAME) {
        names.add(in.currentName());
        in.nextToken();
        in.skipChildren();
      }
    }
    return names;
  }
}
