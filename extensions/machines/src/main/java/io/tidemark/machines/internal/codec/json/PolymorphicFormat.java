package io.tidemark.machines.internal.codec.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.ContainerType;
import io.tidemark.machines.internal.codec.schema.ContainerTypes;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import io.tidemark.machines.internal.codec.schema.ScalarFormat;
import io.tidemark.machines.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machines.internal.codec.schema.SchemaHistory;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import io.tidemark.machines.internal.reflect.ValueConverters;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes JSON for a declared type that can hold several classes, such as a sealed
 * interface or {@code Object}, by storing the class's name with the value: {@code {"Card":{…}}}.
 *
 * <p>Classes that are known in advance, such as the implementations of a sealed interface, are
 * stored under their simple names, so they can move between packages. Each instance is configured
 * to accept either no further classes, standard ones such as numbers and collections, or any class.
 * The last option is never used for a client's requests, so that a client cannot make a node
 * instantiate arbitrary classes.
 */
public final class PolymorphicFormat implements JsonFormat {
  /** Which classes are accepted in addition to the declared ones. */
  public enum UndeclaredClasses {
    NONE,

    /** Numbers, texts, times and collections. */
    STANDARD,

    /** Any class, stored under its full name. Never use this for bytes from a client. */
    ALL
  }

  /** A class and its stored name. */
  public final class Case {
    private final String name;
    private final JavaType type;

    /**
     * The class's format, or null before its first use. It is resolved lazily, because a class with
     * its own serializer may have no JSON format.
     */
    private volatile @Nullable JsonFormat format;

    private Case(String name, JavaType type) {
      this.name = name;
      this.type = type;
    }

    public String name() {
      return name;
    }

    public JavaType type() {
      return type;
    }

    public JsonFormat format() {
      if (format == null) {
        format = formats.apply(type);
      }
      return format;
    }
  }

  private static final Map<String, Class<?>> STANDARD =
      Stream.concat(
              ScalarFormat.ALL.keySet().stream(),
              ContainerTypes.ALL.stream().map(ContainerType::type))
          .collect(Collectors.toMap(PolymorphicFormat::standardName, it -> it));

  private static final Pattern NAME_QUALIFIERS = Pattern.compile("\\$$|^.*[.$](?=.)");

  private final JavaType declaredType;
  private final UndeclaredClasses undeclaredClasses;
  private final SchemaHistory laterChanges;
  private final ClassLoader loader;
  private final Function<JavaType, JsonFormat> formats;
  private final Map<Class<?>, Case> byClass = new ConcurrentHashMap<>();
  private final Map<String, Case> byName = new ConcurrentHashMap<>();

  PolymorphicFormat(
      JavaType declaredType,
      UndeclaredClasses undeclaredClasses,
      SchemaHistory laterChanges,
      ClassLoader loader,
      Function<JavaType, JsonFormat> formats) {
    this.declaredType = declaredType;
    this.undeclaredClasses = undeclaredClasses;
    this.laterChanges = laterChanges;
    this.loader = loader;
    this.formats = formats;
  }

  /** Returns the stored name of a built-in class, such as "Long" or "scala.Vector". */
  private static String standardName(Class<?> type) {
    return (type.getName().startsWith("scala.") ? "scala." : "") + type.getSimpleName();
  }

  /**
   * Removes the package, the enclosing classes and Scala's trailing dollar sign from a class name.
   */
  private static String toSimpleName(String name) {
    return NAME_QUALIFIERS.matcher(name).replaceAll("");
  }

  /** Registers a class under its stored name. Call this before reading or writing any value. */
  public Case declare(Class<?> type) {
    String name =
        toSimpleName(laterChanges.formerNamesOf(type).findFirst().orElse(type.getSimpleName()));
    Case added = new Case(name, TypeIntrospection.narrow(declaredType, type));
    Case duplicate = byName.put(name, added);
    if (duplicate != null) {
      throw new CodecException(
          "%s and %s have the same stored name '%s'; rename one",
          duplicate.type().getRawClass().getName(), type.getName(), name);
    }
    byClass.forEach(
        (existingClass, existing) -> {
          if (name.equals(toSimpleName(existingClass.getSimpleName()))
              || existing.name().equals(toSimpleName(type.getSimpleName()))) {
            throw new CodecException(
                "code without the schema change would mix up %s and %s; give a renamed class a new name",
                existingClass.getName(), type.getName());
          }
        });
    byClass.put(type, added);
    return added;
  }

  /**
   * Returns the stored name and the format for a value.
   *
   * @param storedClass the class as which the value is stored unless it has a converter, such as
   *     {@code List} for a private JDK list
   */
  public Case caseFor(Object value, Class<?> storedClass) {
    ValueConverters.Converter converter = laterChanges.converters().find(value.getClass());
    // The converter's class is a stable name, whereas its subclasses may be private to a library.
    if (converter != null
        && !byClass.containsKey(storedClass)
        && declaredType.isTypeOrSuperTypeOf(converter.type())) {
      return caseFor(converter.type());
    }
    return caseFor(storedClass);
  }

  private Case caseFor(Class<?> type) {
    Case existing = byClass.get(type);
    return existing != null ? existing : byClass.computeIfAbsent(type, this::resolveUndeclared);
  }

  /**
   * Finds a name under which an undeclared class would be read back, or throws if this format does
   * not accept the class.
   */
  private Case resolveUndeclared(Class<?> type) {
    return Stream.concat(
            laterChanges.formerNamesOf(type).limit(1),
            Stream.of(standardName(type), type.getName()))
        .map(this::findCase)
        .filter(it -> it != null && it.type().hasRawClass(type))
        .findFirst()
        .orElseThrow(
            () ->
                new CodecException(
                    "%s does not declare the class %s; declare that class or a sealed type with it%s",
                    declaredType.getRawClass().getSimpleName(),
                    type.getName(),
                    CodecException.OR_CONVERTER));
  }

  /** Returns the class and format for a stored name, or throws if the name is not accepted. */
  public Case caseNamed(String name) {
    Case storedCase = findCase(name);
    if (storedCase == null) {
      throw new CodecException(
          "this code has no handler or class for '%.200s'; run the release that wrote it, or declare SchemaChange.renameClass",
          name);
    }
    return storedCase;
  }

  /** Returns the class and format for a stored name, or null if the name is not accepted. */
  private @Nullable Case findCase(String name) {
    Case existing = byName.get(name);
    if (existing != null || undeclaredClasses == UndeclaredClasses.NONE) {
      return existing;
    }
    Class<?> type =
        STANDARD.containsKey(name)
            ? STANDARD.get(name)
            : laterChanges.converters().classNamed(name);
    if (type == null && undeclaredClasses == UndeclaredClasses.ALL) {
      type = loadClass(name);
    }
    return type == null || !declaredType.isTypeOrSuperTypeOf(type) ? null : cacheCase(name, type);
  }

  private Case cacheCase(String name, Class<?> type) {
    return byName.computeIfAbsent(
        name, it -> new Case(name, TypeIntrospection.narrow(declaredType, type)));
  }

  /** Loads the class with this current or former name without initializing it, or returns null. */
  private @Nullable Class<?> loadClass(String name) {
    for (SchemaChangeStep.RenamedClass rename :
        laterChanges.stepsOfKind(SchemaChangeStep.RenamedClass.class)) {
      if (rename.from().equals(name)) {
        return rename.type();
      }
    }
    try {
      return Class.forName(name, false, loader);
    } catch (ClassNotFoundException e) {
      return null;
    }
  }

  @Override
  public String sample(Sampler sampler) {
    return sampler
        .pickOne(byName.keySet().stream().sorted())
        .map(it -> "{\"%s\":%s}".formatted(it, sampler.sampleOf(caseNamed(it).format())))
        .orElse("null");
  }

  @Override
  public void write(Object value, JsonGenerator out) throws IOException {
    Case storedCase = caseFor(value, TypeIntrospection.storedClassOf(value));
    out.writeStartObject();
    out.writeFieldName(storedCase.name());
    storedCase.format().write(value, out);
    out.writeEndObject();
  }

  @Override
  public Object read(JsonParser in) throws IOException {
    JsonFormat.expect(JsonToken.START_OBJECT, in, declaredType.getRawClass());
    JsonFormat.expectNext(JsonToken.FIELD_NAME, in, declaredType.getRawClass());
    JsonFormat format = caseNamed(in.currentName()).format();
    in.nextToken();
    Object value = format.read(in);
    JsonFormat.expectNext(JsonToken.END_OBJECT, in, declaredType.getRawClass());
    return value;
  }
}
