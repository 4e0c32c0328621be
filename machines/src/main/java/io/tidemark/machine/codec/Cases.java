package io.tidemark.machine.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JavaType;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The classes that a place can hold, and their stored names in one version. A declared case has its
 * simple name, so it can move. In a field, the name is around the value: {@code {"Card":{…}}}.
 */
final class Cases implements Format {
  /** Which classes a place holds besides the declared ones. */
  enum Others {
    NONE,

    /** Numbers, texts, times and collections. */
    STANDARD,

    /** Also each other class, by its full name. Never for bytes that a caller has written. */
    ALL
  }

  /** A class and its stored name. */
  final class Case {
    private final String name;
    private final JavaType type;

    /** Found at its first use, because a class with a serializer of its own may have none. */
    private volatile Format format;

    private Case(String name, JavaType type) {
      this.name = name;
      this.type = type;
    }

    String name() {
      return name;
    }

    JavaType type() {
      return type;
    }

    Format format() {
      if (format == null) {
        format = formats.apply(type);
      }
      return format;
    }
  }

  private static final Map<String, Class<?>> STANDARD =
      Stream.concat(Scalar.ALL.keySet().stream(), Containers.ALL.stream().map(Container::type))
          .collect(Collectors.toMap(Cases::standardName, it -> it));

  private static final Pattern AROUND_NAME = Pattern.compile("\\$$|^.*[.$](?=.)");

  private final JavaType declared;
  private final Others others;
  private final Changes later;
  private final ClassLoader loader;
  private final Function<JavaType, Format> formats;
  private final Map<Class<?>, Case> byClass = new ConcurrentHashMap<>();
  private final Map<String, Case> byName = new ConcurrentHashMap<>();

  Cases(
      JavaType declared,
      Others others,
      Changes later,
      ClassLoader loader,
      Function<JavaType, Format> formats) {
    this.declared = declared;
    this.others = others;
    this.later = later;
    this.loader = loader;
    this.formats = formats;
  }

  private static String standardName(Class<?> type) {
    return (type.getName().startsWith("scala.") ? "scala." : "") + type.getSimpleName();
  }

  private static String simple(String name) {
    return AROUND_NAME.matcher(name).replaceAll("");
  }

  /** Call it before the first use. */
  Case declare(Class<?> type) {
    String name = simple(later.namesOf(type).findFirst().orElse(type.getSimpleName()));
    Case added = new Case(name, Types.narrow(declared, type));
    Case other = byName.put(name, added);
    if (other != null) {
      throw new Refusal(
          "%s and %s have the same stored name '%s'; rename one",
          other.type().getRawClass().getName(), type.getName(), name);
    }
    byClass.forEach(
        (each, known) -> {
          if (name.equals(simple(each.getSimpleName()))
              || known.name().equals(simple(type.getSimpleName()))) {
            throw new Refusal(
                "code without the migration would mix up %s and %s; give a renamed class a new name",
                each.getName(), type.getName());
          }
        });
    byClass.put(type, added);
    return added;
  }

  Case of(Class<?> type) {
    Case known = byClass.get(type);
    return known != null ? known : byClass.computeIfAbsent(type, this::undeclared);
  }

  private Case undeclared(Class<?> type) {
    return Stream.concat(
            later.namesOf(type).limit(1), Stream.of(standardName(type), type.getName()))
        .map(this::find)
        .filter(it -> it != null && it.type().hasRawClass(type))
        .findFirst()
        .orElseThrow(
            () ->
                new Refusal(
                    "%s does not declare the class %s; use that class, or a sealed type with it",
                    declared.getRawClass().getSimpleName(), type.getName()));
  }

  Case named(String name) {
    Case found = find(name);
    if (found == null) {
      throw new Refusal(
          "this code has no handler or class for '%.200s'; run the release that wrote it, or declare Migration.renameClass",
          name);
    }
    return found;
  }

  private Case find(String name) {
    Case known = byName.get(name);
    if (known != null || others == Others.NONE) {
      return known;
    }
    Class<?> type =
        STANDARD.containsKey(name) || others == Others.STANDARD ? STANDARD.get(name) : load(name);
    return type == null || !declared.isTypeOrSuperTypeOf(type)
        ? null
        : byName.computeIfAbsent(name, it -> new Case(name, Types.narrow(declared, type)));
  }

  private Class<?> load(String name) {
    for (Change.RenamedClass it : later.ofKind(Change.RenamedClass.class)) {
      if (it.from().equals(name)) {
        return it.type();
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
    Case found = of(Types.classOf(value));
    out.writeStartObject();
    out.writeFieldName(found.name());
    found.format().write(value, out);
    out.writeEndObject();
  }

  @Override
  public Object read(JsonParser in) throws IOException {
    Format.expect(JsonToken.START_OBJECT, in, declared.getRawClass());
    Format.expectNext(JsonToken.FIELD_NAME, in, declared.getRawClass());
    Format format = named(in.currentName()).format();
    in.nextToken();
    Object value = format.read(in);
    Format.expectNext(JsonToken.END_OBJECT, in, declared.getRawClass());
    return value;
  }
}
