package io.tidemark.machine.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JavaType;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Finds the format of each declared type in one version, or refuses the type. Thread-safe. */
final class Formats {
  /**
   * @param isCase whether the class is known already, and not one of its subclasses
   */
  private record Key(JavaType type, boolean isCase) {}

  private final Changes later;
  private final Cases.Others ofObject;
  private final ClassLoader loader;
  private final Map<Key, Format> ready = new ConcurrentHashMap<>();

  /** The types that are being examined. A type may contain itself. */
  private final Set<Key> path = new HashSet<>();

  /**
   * @param later the changes since that version
   * @param ofObject what a field of type {@code Object} may hold
   */
  Formats(Changes later, Cases.Others ofObject, ClassLoader loader) {
    this.later = later;
    this.ofObject = ofObject;
    this.loader = loader;
  }

  Format of(JavaType declared) {
    return find(new Key(declared, false));
  }

  Format ofCase(JavaType type) {
    return find(new Key(type, true));
  }

  Format ofClass(Class<?> type) {
    return find(new Key(Types.of(type), !Types.isAbstract(type)));
  }

  Cases cases(JavaType declared, Cases.Others others) {
    return new Cases(declared, others, later, loader, this::ofCase);
  }

  private Format find(Key key) {
    Format known = ready.get(key);
    return known != null ? known : examine(key);
  }

  private synchronized Format examine(Key key) {
    if (!path.add(key)) {
      return new Recursive(() -> find(key));
    }
    try {
      Format format = converted(key, later.ofKind(Change.Converted.class));
      ready.put(key, format);
      return format;
    } finally {
      path.remove(key);
    }
  }

  private record Recursive(Supplier<Format> whole) implements Format {
    @Override
    public void write(Object value, JsonGenerator out) throws IOException {
      whole.get().write(value, out);
    }

    @Override
    public Object read(JsonParser in) throws IOException {
      return whole.get().read(in);
    }
  }

  private Format converted(Key key, List<Change.Converted> changes) {
    for (int i = changes.size() - 1; i >= 0; i--) {
      Change.Converted it = changes.get(i);
      if (key.type().hasRawClass(it.type())) {
        return ConvertedFormat.of(
            it,
            converted(new Key(Types.of(it.from()), false), changes.subList(0, i)),
            create(key.type(), key.isCase()));
      }
    }
    return create(key.type(), key.isCase());
  }

  private Format create(JavaType type, boolean isCase) {
    Class<?> raw = Types.boxed(type.getRawClass());
    if (Scalar.ALL.containsKey(raw)) {
      return Scalar.ALL.get(raw);
    } else if (raw.isEnum() || isCase && Enums.isEnum(raw)) {
      return ofEnum(raw);
    } else if (!isCase && Types.isVague(raw)) {
      return cases(type, ofObject);
    } else if (!Containers.within(raw).isEmpty() && raw != Object.class) {
      return new ContainerFormat(type, this::of);
    } else if (!Types.isOfLibrary(raw) && AnnotatedFormat.isChosenBy(raw)) {
      later.requireNoConversionIn(type);
      return new AnnotatedFormat(type);
    } else if (!isCase && (Enums.isEnum(raw) || !Types.casesOf(raw).equals(List.of(raw)))) {
      // An enum of Scala keeps its format when it gets its first case with parameters.
      Cases cases = cases(type, Cases.Others.NONE);
      Types.casesOf(raw).forEach(it -> ofCase(cases.declare(it).type()));
      return cases;
    } else if (Types.isOfLibrary(raw)) {
      throw new Refusal(
          "%s cannot be stored as JSON; use a plain value, such as a text, or bind the message to one of Akka's serializers",
          raw.getName());
    } else if (Types.isAbstract(raw)) {
      throw new Refusal("%s is abstract, so its classes are unknown; seal it", raw.getName());
    }
    Creator creator = Creator.of(raw);
    if (creator == null) {
      throw new Refusal(
          "%s cannot be created from its fields; make it a record in an open package, or bind it to one of Akka's serializers",
          raw.getName());
    }
    return new ObjectFormat(type, creator, later.ofFields(raw), this::of);
  }

  private Scalar ofEnum(Class<?> type) {
    Map<String, Object> byName = Enums.constantsOf(type);
    for (Change change : later.ofFields(type)) {
      if (!(change instanceof Change.RenamedField it)
          || !byName.containsKey(it.to())
          || byName.put(it.from(), byName.remove(it.to())) != null) {
        throw new Refusal(
            "%s does not fit the constants of that enum; use renameField or convert", change);
      }
    }
    Map<Object, String> names = new HashMap<>();
    byName.forEach((name, constant) -> names.put(constant, name));
    return new Scalar(
        type,
        Scalar.Token.STRING,
        names::get,
        name -> {
          if (!byName.containsKey(name)) {
            throw new Refusal(
                "%s has no constant '%.100s'; run the release that wrote it, or declare Migration.renameField",
                type.getSimpleName(), name);
          }
          return byName.get(name);
        });
  }
}
