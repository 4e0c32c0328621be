package io.tidemark.machines.internal.codec.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.ContainerTypes;
import io.tidemark.machines.internal.codec.schema.EnumConstants;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import io.tidemark.machines.internal.codec.schema.ObjectInstantiator;
import io.tidemark.machines.internal.codec.schema.ScalarFormat;
import io.tidemark.machines.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machines.internal.codec.schema.SchemaHistory;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import io.tidemark.machines.internal.reflect.ValueConverters;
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
   * @param isExactClass whether the type is the value's exact class, rather than a declared type
   *     that may also hold subclasses
   */
  private record Key(JavaType type, boolean isExactClass) {}

  private final SchemaHistory laterChanges;
  private final PolymorphicFormat.UndeclaredClasses undeclaredClasses;
  private final ClassLoader loader;
  private final Map<Key, JsonFormat> resolved = new ConcurrentHashMap<>();

  /** The types whose formats are being built, to stop the recursion when a type contains itself. */
  private final Set<Key> resolving = new HashSet<>();

  /**
   * Creates the resolver for one schema version.
   *
   * @param laterChanges the changes made after the schema version that this resolver reads and
   *     writes
   * @param undeclaredClasses which classes a field of type {@code Object} may hold
   */
  public JsonFormatResolver(
      SchemaHistory laterChanges,
      PolymorphicFormat.UndeclaredClasses undeclaredClasses,
      ClassLoader loader) {
    this.laterChanges = laterChanges;
    this.undeclaredClasses = undeclaredClasses;
    this.loader = loader;
  }

  /**
   * Returns the format for a declared type, such as a field's, whose values may be of subclasses.
   */
  public JsonFormat forDeclaredType(JavaType declared) {
    return getOrResolve(new Key(declared, false));
  }

  /** Returns the format for values of exactly this class, which does not store the class's name. */
  public JsonFormat forExactType(JavaType type) {
    return getOrResolve(new Key(type, true));
  }

  /**
   * Returns the format for exactly this class or, if it is abstract, for all its implementations.
   */
  public JsonFormat forClass(Class<?> type) {
    return getOrResolve(
        new Key(TypeIntrospection.javaTypeOf(type), !TypeIntrospection.isAbstract(type)));
  }

  /**
   * Creates a format that stores each value with its class name, and has no classes declared yet.
   */
  public PolymorphicFormat createPolymorphicFormat(
      JavaType declared, PolymorphicFormat.UndeclaredClasses others) {
    return new PolymorphicFormat(declared, others, laterChanges, loader, this::forExactType);
  }

  private JsonFormat getOrResolve(Key key) {
    JsonFormat cached = resolved.get(key);
    return cached != null ? cached : resolve(key);
  }

  /**
   * Builds and caches a type's format, or returns a lazy reference if it is already being built.
   */
  private synchronized JsonFormat resolve(Key key) {
    if (!resolving.add(key)) {
      return new RecursiveFormat(() -> getOrResolve(key));
    }
    try {
      JsonFormat format =
          createWithConversions(key, laterChanges.stepsOfKind(SchemaChangeStep.Converted.class));
      resolved.put(key, format);
      return format;
    } finally {
      resolving.remove(key);
    }
  }

  /** A lazy reference to the format of a type that contains itself. */
  private record RecursiveFormat(Supplier<JsonFormat> target) implements JsonFormat {
    @Override
    public void write(Object value, JsonGenerator out) throws IOException {
      target.get().write(value, out);
    }

    @Override
    public Object read(JsonParser in) throws IOException {
      return target.get().read(in);
    }
  }

  /**
   * Creates a type's format, which stores values as an older class if one of the conversions
   * replaced that class with this type.
   */
  private JsonFormat createWithConversions(Key key, List<SchemaChangeStep.Converted> conversions) {
    for (int i = conversions.size() - 1; i >= 0; i--) {
      SchemaChangeStep.Converted conversion = conversions.get(i);
      if (key.type().hasRawClass(conversion.type())) {
        return ConvertedFormat.of(
            conversion,
            createWithConversions(
                new Key(TypeIntrospection.javaTypeOf(conversion.from()), false),
                conversions.subList(0, i)),
            createFormat(key.type(), key.isExactClass()));
      }
    }
    return createFormat(key.type(), key.isExactClass());
  }

  /** Chooses and creates the format of a type, ignoring conversions from older classes. */
  private JsonFormat createFormat(JavaType type, boolean isExactClass) {
    Class<?> raw = TypeIntrospection.boxed(type.getRawClass());
    // Only bytes that nodes have written may name any class, and are exempt from the limits.
    boolean isUntrusted = undeclaredClasses != PolymorphicFormat.UndeclaredClasses.ALL;
    ScalarFormat scalar = ScalarFormat.ALL.get(raw);
    ValueConverters.Converter converter = laterChanges.converters().find(raw);
    if (scalar != null) {
      return isUntrusted ? CallerValueLimits.applyTo(scalar) : scalar;
    } else if (converter != null) {
      return CustomConverterFormat.of(
          type, converter, laterChanges.converters(), this::forDeclaredType);
    } else if (raw.isEnum() || (isExactClass && EnumConstants.isEnum(raw))) {
      return createEnumFormat(raw);
    } else if (!isExactClass && TypeIntrospection.isTooGeneral(raw)) {
      return createPolymorphicFormat(type, undeclaredClasses);
    } else if (!ContainerTypes.assignableTo(raw).isEmpty() && raw != Object.class) {
      return new ContainerFormat(type, this::forDeclaredType, isUntrusted);
    } else if (!TypeIntrospection.isPlatformClass(raw) && JacksonAnnotatedFormat.appliesTo(raw)) {
      laterChanges.requireNoNestedConversion(type);
      return new JacksonAnnotatedFormat(type, isUntrusted);
    } else if (!isExactClass
        && (EnumConstants.isEnum(raw)
            || !TypeIntrospection.concreteClassesOf(raw).equals(List.of(raw)))) {
      // Scala enums always use this format, so that their stored values remain readable when the
      // first case with parameters is added.
      PolymorphicFormat cases =
          createPolymorphicFormat(type, PolymorphicFormat.UndeclaredClasses.NONE);
      TypeIntrospection.concreteClassesOf(raw)
          .forEach(it -> forExactType(cases.declare(it).type()));
      return cases;
    }
    return new ObjectFormat(
        type, ObjectInstantiator.of(raw), laterChanges.fieldChangesOf(raw), this::forDeclaredType);
  }

  /**
   * Creates a format that stores an enum's constants under the names they had in this schema
   * version.
   */
  private ScalarFormat createEnumFormat(Class<?> type) {
    Map<String, Object> byName = EnumConstants.constantsOf(type);
    for (SchemaChangeStep change : laterChanges.fieldChangesOf(type)) {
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
