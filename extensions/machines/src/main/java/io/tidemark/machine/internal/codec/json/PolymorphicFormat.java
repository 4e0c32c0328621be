package io.tidemark.machine.internal.codec.json;

import org.jspecify.annotations.Nullable;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machine.internal.codec.schema.CodecException;
import io.tidemark.machine.internal.codec.schema.ContainerType;
import io.tidemark.machine.internal.codec.schema.ContainerTypes;
import io.tidemark.machine.internal.codec.schema.JsonFormat;
import io.tidemark.machine.internal.codec.schema.ScalarFormat;
import io.tidemark.machine.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machine.internal.codec.schema.SchemaHistory;
import io.tidemark.machine.internal.codec.schema.TypeIntrospection;
import io.tidemark.machine.internal.reflect.ValueConverters;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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
  public enum Others {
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

    /** The class's format, or null before its first use. It is resolved lazily, because a class with its own serializer may have no JSON format. */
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

  private static final Pattern AROUND_NAME = Pattern.compile("\\$$|^.*[.$](?=.)");

  private final JavaType declared;
  private final Others others;
  private final SchemaHistory later;
  private final ClassLoader loader;
  private final Function<JavaType, JsonFormat> formats;
  private final Map<Class<?>, Case> byClass = new ConcurrentHashMap<>();
  private final Map<String, Case> byName = new ConcurrentHashMap<>();

  PolymorphicFormat(
      JavaType declared,
      Others others,
      SchemaHistory later,
      ClassLoader loader,
      Function<JavaType, JsonFormat> formats) {
    this.declared = declared;
    this.others = others;
    this.later = later;
    this.loader = loader;
    this.formats = formats;
  }

  /** Returns the stored name of a built-in class, such as "Long" or "scala.Vector". */
  private static String standardName(Class<?> type) {
    return (type.getName().startsWith("scala.") ? "scala." : "") + type.getSimpleName();
  }

  /** Removes the package, the enclosing classes and Scala's trailing dollar sign from a class name. */
  private static String simple(String name) {
    return AROUND_NAME.matcher(name).replaceAll("");
  }

  /** Registers a class under its stored name. Call this before reading or writing any value. */
  public Case declare(Class<?> type) {
    String name = simple(later.namesOf(type).findFirst().orElse(type.getSimpleName()));
    Case added = new Case(name, TypeIntrospection.narrow(declared, type));
    Case other = byName.put(name, added);
    if (other != null) {
      throw new CodecException(
          "%s and %s have the same stored name '%s'; rename one",
          other.type().getRawClass().getName(), type.getName(), name);
    }
    byClass.forEach(
        (each, known) -> {
          if (name.equals(simple(each.getSimpleName()))
              || known.name().equals(simple(type.getSimpleName()))) {
            throw new CodecException(
                "code without the schema change would mix up %s and %s; give a renamed class a new name",
                each.getName(), type.getName());
          }
        });
    byClass.put(type, added);
    return added;
  }

  /**
   * Returns the stored name and the format for a value.
   *
   * @param visible the class as which the value is stored unless it has a converter, such as {@code List} for a private JDK list
   */
  public Case of(Object value, Class<?> visible) {
    ValueConverters.Converter converter = later.converters().find(value.getClass());
    // The converter's class is a stable name, whereas its subclasses may be private to a library.
    if (converter != null && !byClass.containsKey(visible) && declared.isTypeOrSuperTypeOf(converter.type())) {
return of(converter.type());
}
return of(visible);
  }

  private Case of(Class<?> type) {
    Case known = byClass.get(type);
    return known != null ? known : byClass.computeIfAbsent(type, this::undeclared);
  }

  /** Finds a name under which an undeclared class would be read back, or throws if this format does not accept the class. */
  private Case undeclared(Class<?> type) {
    return Stream.concat(
            later.namesOf(type).limit(1), Stream.of(standardName(type), type.getName()))
        .map(this::find)
        .filter(it -> it != null && it.type().hasRawClass(type))
        .findFirst()
        .orElseThrow(
            () ->
                new CodecException(
                    "%s does not declare the class %s; declare that class or a sealed type with it%s",
                    declared.getRawClass().getSimpleName(),
                    type.getName(),
                    CodecException.OR_CONVERTER));
  }

  /** Returns the class and format for a stored name, or throws if the name is not accepted. */
  public Case named(String name) {
    Case found = find(name);
    if (found == null) {
      throw new CodecException(
          "this code has no handler or class for '%.200s'; run the release that wrote it, or declare SchemaChange.renameClass",
          name);
    }
    return found;
  }

  /** Returns the class and format for a stored name, or null if the name is not accepted. */
  private @Nullable Case find(String name) {
    Case known = byName.get(name);
    if (known != null || others == Others.NONE) {
      return known;
    }
    Class<?> type =
        STANDARD.containsKey(name) ? STANDARD.get(name) : later.converters().classNamed(name);
    if (type == null && others == Others.ALL) {
      type = load(name);
    }
    return type == null || !declared.isTypeOrSuperTypeOf(type) ? null : remember(name, type);
  }

  private Case remember(String name, Class<?> type) {
    return byName.computeIfAbsent(
        name, it -> new Case(name, TypeIntrospection.narrow(declared, type)));
  }

  /** Loads the class with this current or former name without initializing it, or returns null. */
  private @Nullable Class<?> load(String name) {
    for (SchemaChangeStep.RenamedClass rename : later.ofKind(SchemaChangeStep.RenamedClass.class)) {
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
  public String sample(Sampler samples) {
    return samples
        .oneOf(byName.keySet().stream().sorted())
        .map(it -> "{\"%s\":%s}".formatted(it, samples.of(named(it).format())))
        .orElse("null");
  }

  @Override
  public void write(Object value, JsonGenerator out) throws IOException {
    Case found = of(value, TypeIntrospection.classOf(value));
    out.writeStartObject();
    out.writeFieldName(found.name());
    found.format().write(value, out);
    out.writeEndObject();
  }

  @Override
  public Object read(JsonParser in) throws IOException {
    JsonFormat.expect(JsonToken.START_OBJECT, in, declared.getRawClass());
    JsonFormat.expectNext(JsonToken.FIELD_NAME, in, declared.getRawClass());
    JsonFormat format = named(in.currentName()).format();
    in.nextToken();
    Object value = format.read(in);
    JsonFormat.expectNext(JsonToken.END_OBJECT, in, declared.getRawClass());
    return value;
  }
}
