package io.tidemark.machine.internal.codec;

import org.jspecify.annotations.Nullable;
import akka.serialization.Serializer;
import java.util.NavigableMap;
import static java.nio.charset.StandardCharsets.UTF_8;

import akka.Done;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.machine.internal.codec.json.CallerValueLimits;
import io.tidemark.machine.internal.codec.json.JsonFormatResolver;
import io.tidemark.machine.internal.codec.json.JsonFormatRunner;
import io.tidemark.machine.internal.codec.json.NeedsNewerVersionException;
import io.tidemark.machine.internal.codec.json.ObjectFormat;
import io.tidemark.machine.internal.codec.json.PolymorphicFormat;
import io.tidemark.machine.internal.codec.schema.CodecException;
import io.tidemark.machine.internal.codec.schema.ContainerTypes;
import io.tidemark.machine.internal.codec.schema.EnumConstants;
import io.tidemark.machine.internal.codec.schema.JsonFormat;
import io.tidemark.machine.internal.codec.schema.ScalarFormat;
import io.tidemark.machine.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machine.internal.codec.schema.SchemaHistory;
import io.tidemark.machine.internal.codec.schema.TypeIntrospection;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.UnreadablePayloadException;
import io.tidemark.machine.internal.reflect.ValueConverters;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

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
  private static final Payload NULL = new Payload("-", LengthPrefixedList.NONE);

  /** The short encoding of {@code Done}, the usual reply. Its label cannot be a class name. */
  private static final Payload DONE = new Payload("+", LengthPrefixedList.NONE);

  /**
   * The formats of one schema version.
   *
   * @param implied the format of values whose label omits the class, or null if it is never omitted
   */
  private record Version(String suffix, PolymorphicFormat cases, @Nullable JsonFormat implied) {}

  /** Creates the codecs of one state machine type. Each method rejects classes that cannot be stored. */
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
      add(1);
      changes.all().forEach(it -> add(it.version()));
      try {
        changes.all().forEach(this::check);
        AmbiguousSchemaChangeCheck.refuse(changes, bindings.loader());
      } catch (CodecException e) {
        throw new CodecException("%s has an invalid schema change: %s", owner, e.getMessage());
      }
    }

    private void add(int version) {
      untrustedFormats.put(
          version,
          new JsonFormatResolver(
              changes.after(version), PolymorphicFormat.Others.STANDARD, bindings.loader()));
      trustedFormats.put(
          version,
          new JsonFormatResolver(
              changes.after(version), PolymorphicFormat.Others.ALL, bindings.loader()));
    }

    /** Returns the formats for untrusted JSON that has the fields of the current classes. */
    JsonFormatResolver newestForCallers() {
      return untrustedFormats.lastEntry().getValue();
    }

    /**
     * Rejects a schema change that would have no effect, for example on a class with its own
     * serializer.
     */
    private void check(SchemaChangeStep change) {
      Class<?> type = change.type();
      if (!changes.ofContent(type).contains(change)) {
        return;
      }
      if (bindings.of(type) != null || TypeIntrospection.isOfLibrary(type)) {
        throw new CodecException(
            "%s has a serializer of its own; handle its schema evolution there, or convert"
                + " the class around it",
            type.getName());
      }
      if (changes.ofFields(type).contains(change)
          && !EnumConstants.isEnum(type)
          && !(trustedFormats.lastEntry().getValue().ofCase(TypeIntrospection.of(type))
              instanceof ObjectFormat)) {
        throw new CodecException("%s is not stored by its fields; use convert", type.getName());
      }
      trustedFormats.values().forEach(it -> it.of(TypeIntrospection.of(type)));
    }

    /**
     * Returns a codec for commands and queries. Clients supply their bytes, so it instantiates only
     * declared and standard classes.
     */
    public ValueCodec calls(Collection<Class<?>> classes) {
      return create(
          "a command or query",
          true,
          TypeIntrospection.of(Object.class),
          classes,
          PolymorphicFormat.Others.NONE);
    }

    public ValueCodec events(Collection<Class<?>> classes) {
      return create(
          "an event",
          false,
          TypeIntrospection.of(Object.class),
          classes,
          PolymorphicFormat.Others.NONE);
    }

    public ValueCodec outsideCalls(Collection<Class<?>> classes) {
      return create(
          "a call",
          false,
          TypeIntrospection.of(Object.class),
          classes,
          PolymorphicFormat.Others.NONE);
    }

    /** Returns a codec for states, which declares the empty state's class and the other implementations of its sealed supertypes. */
    ValueCodec states(Object empty) {
      ValueConverters.Converter converter = changes.converters().find(empty.getClass());
      return create(
          "a state",
          false,
          TypeIntrospection.of(Object.class),
          TypeIntrospection.familyOf(
                  converter == null ? TypeIntrospection.classOf(empty) : converter.type())
              // The superclasses of a converted class need not be storable.
              .filter(
                  it ->
                      converter == null
                          || it == converter.type()
                          || !it.isAssignableFrom(converter.type()))
              .filter(it -> ContainerTypes.within(it).isEmpty())
              .toList(),
          PolymorphicFormat.Others.ALL);
    }

    /** Returns a codec for the replies to one class of command, query or external call. */
    public ValueCodec replies(Class<?> call, JavaType declared) {
      return declared(
          "the reply to " + call.getSimpleName(), false, declared, PolymorphicFormat.Others.ALL);
    }

    /**
     * Returns a codec for untrusted values that clients store, such as those of a replicated map.
     */
    public ValueCodec values(Class<?> type) {
      if (TypeIntrospection.isAbstract(type)) {
        // Resolving the format rejects an abstract type whose implementations are unknown.
untrustedFormats.firstEntry().getValue().of(TypeIntrospection.of(type));
      }
      return declared(
          "a value",
          true,
          TypeIntrospection.of(TypeIntrospection.boxed(type)),
          PolymorphicFormat.Others.STANDARD);
    }

    /** Returns a codec for the values of a declared type, including all implementations if it is sealed. */
    private ValueCodec declared(
        String what, boolean isOfCallers, JavaType type, PolymorphicFormat.Others others) {
      if (isImplied(type.getRawClass())) { return create(what, isOfCallers, type, List.of(), others); }
List<Class<?>> cases = TypeIntrospection.casesOf(type.getRawClass()).stream()
                  .filter(it -> !TypeIntrospection.isAbstract(it) && !TypeIntrospection.isVague(it))
                  .toList();
      return create(what, isOfCallers, type, cases, others);
    }

    /** Returns whether the label omits the class for values of this declared type. The application's classes are always named, so that one is never read as another. */
    private static boolean isImplied(Class<?> type) {
      return ScalarFormat.ALL.containsKey(type)
          || (!TypeIntrospection.isVague(type) && !ContainerTypes.within(type).isEmpty());
    }

    /**
     * Creates a codec, and resolves the formats of its classes in every schema version, so that a class that cannot be stored is rejected at startup.
     *
     * @param what names the values in error messages, such as "an event"
     * @param isOfCallers whether clients supply the bytes, so that the limits for untrusted input apply
     * @param others which classes are accepted in addition to {@code classes}
     */
    private ValueCodec create(
        String what,
        boolean isOfCallers,
        JavaType declared,
        Collection<Class<?>> classes,
        PolymorphicFormat.Others others) {
      List<Version> versions = new ArrayList<>();
      try {
        (isOfCallers ? untrustedFormats : trustedFormats)
            .forEach(
                (number, formats) -> {
                  PolymorphicFormat cases = formats.cases(declared, others);
                  for (Class<?> each : classes) {
                    JavaType type = cases.declare(each).type();
                    changes.requireNoConversionAbove(each);
                    if (bindings.of(each) == null) {
                      formats.ofCase(type);
                    } else {
                      changes.requireNoConversionIn(type);
                    }
                  }
                  versions.add(
                      new Version(
                          number == 1 ? "" : "@" + number,
                          cases,
                          isImplied(declared.getRawClass()) ? formats.of(declared) : null));
                });
      } catch (CodecException e) {
        throw new CodecException("%s cannot store %s: %s", owner, what, e.getMessage());
      }
      return new ValueCodec(this, what, isOfCallers, versions);
    }
  }

  private final Factory type;
  private final String what;
  private final boolean isOfCallers;

  /** The schema versions, oldest first. */
  private final List<Version> versions;

  private ValueCodec(Factory type, String what, boolean isOfCallers, List<Version> versions) {
    this.type = type;
    this.what = what;
    this.isOfCallers = isOfCallers;
    this.versions = versions;
  }

  /**
   * Serializes a value in the oldest schema version that loses no information.
   *
   * @throws IllegalArgumentException if the value could not be read back unchanged
   */
  public Payload encode(@Nullable Object value) {
if (value == null) { return NULL; }
if (value instanceof Done) { return DONE; }
    for (Version version : versions) {
      try {
        return encode(value, version);
      } catch (NeedsNewerVersionException e) {
        // Try the next version. The newest has no later changes, so it never throws this.
      } catch (IOException | RuntimeException e) {
        throw new IllegalArgumentException(
            "%s cannot store %s: %s".formatted(type.owner, what, CodecException.reasonOf(e)), e);
      }
    }
    throw new IllegalStateException("no schema version can represent " + value.getClass());
  }

  private Payload encode(Object value, Version version) throws IOException {
    if (version.implied() != null) {
      return json(version.suffix(), value, version.implied());
    }
    Class<?> own = TypeIntrospection.classOf(value);
    PolymorphicFormat.Case found = version.cases().of(value, own);
    String name = found.name().concat(version.suffix());
    Serializer serializer = type.bindings.of(own);
if (serializer == null) {
      return json(name, value, found.format());
    }
    Payload bound = type.bindings.write(serializer,name + '#', value, own);
    if (isOfCallers) {
      // Check on writing too, or a timer could store a command that is rejected when it fires.
      type.bindings.checkCaller(bound.type().substring(name.length() + 1), own, type.changes);
    }
    return bound;
  }

  private Payload json(String name, Object value, JsonFormat format) throws IOException {
    return new Payload(name, checked(ByteBuffer.wrap(JsonFormatRunner.write(format, value))));
  }

  /** Returns the JSON, after checking its nesting depth if this codec handles untrusted input. */
  private ByteBuffer checked(ByteBuffer json) {
    if (isOfCallers) {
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
                  type.owner,
                  what,
                  payload.type().isEmpty() ? "" : " (%.100s)".formatted(payload.type()),
                  CodecException.reasonOf(e)));
    }
  }

  /** Deserializes a command, query, external call, event or state, none of which may be null. */
public Object decodeNonNull(Payload payload) {
Object value = decode(payload);
if (value == null) { throw new CodecException("%s cannot read %s: it is null", type.owner, what); }
return value;
}

/** Deserializes the bytes with the class, schema version and serializer that the label names. */
private Object decode(String all, ByteBuffer bytes) throws IOException {
    int mark = all.indexOf('#');
    String versioned = mark < 0 ? all : all.substring(0, mark);
    int at = versioned.indexOf('@');
    String name = at < 0 ? versioned : versioned.substring(0, at);
    Version version = at < 0 ? versions.get(0) : versionOf(versioned.substring(at), bytes);
    if (mark >= 0) {
      Class<?> bound = version.cases().named(name).type().getRawClass();
      if (isOfCallers) {
        type.bindings.checkCaller(all.substring(mark + 1), bound, type.changes);
      }
      return type.bindings.read(all.substring(mark + 1), ScalarFormat.bytesOf(bytes), bound);
    }
    JsonFormat format =
        name.isEmpty() && version.implied() != null
            ? version.implied()
            : version.cases().named(name).format();
    return JsonFormatRunner.read(format, checked(bytes));
  }

  /** Returns the schema version for a label's suffix, such as "@2". If this release does not know it, the error lists the fields in {@code bytes}. */
  private Version versionOf(String suffix, ByteBuffer bytes) throws IOException {
    for (Version version : versions) {
      if (version.suffix().equals(suffix)) {
        return version;
      }
    }
    throw new CodecException(
        "this code has no schema change to version %.10s, which has the fields %.300s; run the release that wrote it",
        suffix.substring(1), fieldsOf(ScalarFormat.bytesOf(checked(bytes))));
  }

  /** Returns the top-level field names of a JSON object. */
  private static List<String> fieldsOf(byte[] json) throws IOException {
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
