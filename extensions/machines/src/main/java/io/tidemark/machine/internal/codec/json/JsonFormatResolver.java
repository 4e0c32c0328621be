package io.tidemark.machine.internal.codec.json;

import io.tidemark.machine.internal.reflect.ValueConverters;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machine.internal.codec.schema.CodecException;
import io.tidemark.machine.internal.codec.schema.ContainerTypes;
import io.tidemark.machine.internal.codec.schema.EnumConstants;
import io.tidemark.machine.internal.codec.schema.JsonFormat;
import io.tidemark.machine.internal.codec.schema.ObjectInstantiator;
import io.tidemark.machine.internal.codec.schema.ScalarFormat;
import io.tidemark.machine.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machine.internal.codec.schema.SchemaHistory;
import io.tidemark.machine.internal.codec.schema.TypeIntrospection;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Chooses and caches the {@link JsonFormat} (the JSON reader and writer) for each Java type in an
 * application's commands, events and states. There is a resolver for each schema version, so that
 * old versions can still be read and written. It rejects types whose values could not be restored
 * exactly. This class is thread-safe.
 */
public final class JsonFormatResolver {
  /**
   * Identifies a cached format.
   *
   * @param isCase whether the type is the value's exact class, rather than a declared type that may
   *     also hold subclasses
   */
  private record Key(JavaType type, boolean isCase) {}

  private final SchemaHistory later;
  private final PolymorphicFormat.Others ofObject;
  private final ClassLoader loader;
  private final Map<Key, JsonFormat> resolved = new ConcurrentHashMap<>();

  /** The types whose formats are being built, to stop the recursion when a type contains itself. */
  private final Set<Key> resolving = new HashSet<>();

  /**
   * Creates the resolver for one schema version.
   *
   * @param later the changes made after the schema version that this resolver reads and writes
   * @param ofObject which classes a field of type {@code Object} may hold
   */
  public JsonFormatResolver(
      SchemaHistory later, PolymorphicFormat.Others ofObject, ClassLoader loader) {
    this.later = later;
    this.ofObject = ofObject;
    this.loader = loader;
  }

  /** Returns the format for a declared type, such as a field's, whose values may be of subclasses. */
  public JsonFormat of(JavaType declared) {
    return find(new Key(declared, false));
  }

  /** Returns the format for values of exactly this class, which does not store the class's name. */
  public JsonFormat ofCase(JavaType type) {
    return find(new Key(type, true));
  }

  /** Returns the format for exactly this class or, if it is abstract, for all its implementations. */
  public JsonFormat ofClass(Class<?> type) {
    return find(new Key(TypeIntrospection.of(type), !TypeIntrospection.isAbstract(type)));
  }

  /** Creates a format that stores each value with its class name, and has no classes declared yet. */
  public PolymorphicFormat cases(JavaType declared, PolymorphicFormat.Others others) {
    return new PolymorphicFormat(declared, others, later, loader, this::ofCase);
  }

  private JsonFormat find(Key key) {
    JsonFormat known = resolved.get(key);
    return known != null ? known : examine(key);
  }

  /** Builds and caches a type's format, or returns a lazy reference if it is already being built. */
  private synchronized JsonFormat examine(Key key) {
    if (!resolving.add(key)) {
      return new Recursive(() -> find(key));
    }
    try {
      JsonFormat format = converted(key, later.ofKind(SchemaChangeStep.Converted.class));
      resolved.put(key, format);
      return format;
    } finally {
      resolving.remove(key);
    }
  }

  /** A lazy reference to the format of a type that contains itself. */
  private record Recursive(Supplier<JsonFormat> whole) implements JsonFormat {
    @Override
    public void write(Object value, JsonGenerator out) throws IOException {
      whole.get().write(value, out);
    }

    @Override
    public Object read(JsonParser in) throws IOException {
      return whole.get().read(in);
    }
  }

  /** Creates a type's format, which stores values as an older class if one of the conversions replaced that class with this type. */
  private JsonFormat converted(Key key, List<SchemaChangeStep.Converted> changes) {
    for (int i = changes.size() - 1; i >= 0; i--) {
      SchemaChangeStep.Converted conversion = changes.get(i);
      if (key.type().hasRawClass(conversion.type())) {
        return ConvertedFormat.of(
            conversion,
            converted(
                new Key(TypeIntrospection.of(conversion.from()), false), changes.subList(0, i)),
            create(key.type(), key.isCase()));
      }
    }
    return create(key.type(), key.isCase());
  }

  /** Chooses and creates the format of a type, ignoring conversions from older classes. */
  private JsonFormat create(JavaType type, boolean isCase) {
    Class<?> raw = TypeIntrospection.boxed(type.getRawClass());
    // Only bytes that nodes have written may name any class, and are exempt from the limits.
    boolean isOfCallers = ofObject != PolymorphicFormat.Others.ALL;
    ScalarFormat scalar = ScalarFormat.ALL.get(raw);
ValueConverters.Converter converter = later.converters().find(raw);
    if (scalar != null) {
      return isOfCallers ? CallerValueLimits.applyTo(scalar) : scalar;
    } else if (converter != null) {
      return CustomConverterFormat.of(type, converter, later.converters(), this::of);
    } else if (raw.isEnum() || (isCase && EnumConstants.isEnum(raw))) {
      return ofEnum(raw);
    } else if (!isCase && TypeIntrospection.isVague(raw)) {
      return cases(type, ofObject);
    } else if (!ContainerTypes.within(raw).isEmpty() && raw != Object.class) {
      return new ContainerFormat(type, this::of, isOfCallers);
    } else if (!TypeIntrospection.isOfLibrary(raw) && JacksonAnnotatedFormat.isChosenBy(raw)) {
      later.requireNoConversionIn(type);
      return new JacksonAnnotatedFormat(type, isOfCallers);
    } else if (!isCase
        && (EnumConstants.isEnum(raw) || !TypeIntrospection.casesOf(raw).equals(List.of(raw)))) {
      // Scala enums always use this format, so that their stored values remain readable when the
      // first case with parameters is added.
      PolymorphicFormat cases = cases(type, PolymorphicFormat.Others.NONE);
      TypeIntrospection.casesOf(raw).forEach(it -> ofCase(cases.declare(it).type()));
      return cases;
    }
    return new ObjectFormat(type, ObjectInstantiator.of(raw), later.ofFields(raw), this::of);
  }

  /** Creates a format that stores an enum's constants under the names they had in this schema version. */
  private ScalarFormat ofEnum(Class<?> type) {
    Map<String, Object> byName = EnumConstants.constantsOf(type);
    for (SchemaChangeStep change : later.ofFields(type)) {
      if (!(change instanceof SchemaChangeStep.RenamedField rename)
          || !byName.containsKey(rename.to())
          || byName.put(rename.from(), byName.remove(rename.to())) != null) {
        throw new CodecException(
            "%s does not fit the constants of that enum; use renameField or convert", change);
      }
    }
    Map<Object, String> names = new HashMap<>();
    byName.forEach((name, constant) -> names.put(constant, name));
    return new ScalarFormat(
        type,
        ScalarFormat.Token.STRING,
        names::get,
        name -> {
          if (!byName.containsKey(name)) {
            throw new CodecException(
                "%s has no constant '%.100s'; run the release that wrote it, or declare SchemaChange.renameField",
                type.getSimpleName(), name);
          }
          return byName.get(name);
        });
  }
}
