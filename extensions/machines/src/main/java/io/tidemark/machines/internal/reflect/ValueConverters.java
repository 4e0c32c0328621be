package io.tidemark.machines.internal.reflect;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The immutable set of converters that an application has registered for one state machine type. A
 * converter is a pair of functions that stores a class that Tidemark cannot serialize as another
 * class, for example {@code Money} as a string.
 *
 * <p>The fields of a converted class may be caches, or may omit its contents. Code that compares or
 * hashes values therefore consults this class before it reads an object's fields.
 */
public final class ValueConverters {
  public static final ValueConverters NONE = new ValueConverters(List.of());

  /** A converter without its type parameters. */
  public record Converter(
      Class<?> type,
      Class<?> storedType,
      Function<Object, Object> toStored,
      Function<Object, Object> fromStored) {}

  /**
   * The converters, with subclasses before their supertypes so that the first match is the best.
   */
  private final Converter[] converters;

  private ValueConverters(List<Converter> converters) {
    this.converters = converters.toArray(Converter[]::new);
  }

  /**
   * Returns a set with one more converter. Throws if the class already has a converter, or if one
   * converter's result would need another converter.
   */
  public ValueConverters plus(Converter added) {
    List<Converter> combined = new ArrayList<>(List.of(converters));
    Converter inherited = find(added.type());
    if (inherited != null && inherited.type() == added.type()) {
      throw new IllegalArgumentException(added.type().getName() + " has two converters; keep one");
    }
    combined.add(inherited == null ? combined.size() : combined.indexOf(inherited), added);
    ValueConverters result = new ValueConverters(combined);
    for (Converter candidate : combined) {
      if (result.find(candidate.storedType()) != null) {
        throw new IllegalArgumentException(
            "%s is converted to %s, which has a converter itself; convert it directly to the class that is stored"
                .formatted(candidate.type().getName(), candidate.storedType().getName()));
      }
    }
    return result;
  }

  /** Returns the most specific converter for a class, or null. */
  public @Nullable Converter find(Class<?> type) {
    for (Converter candidate : converters) {
      if (candidate.type().isAssignableFrom(type)) {
        return candidate;
      }
    }
    return null;
  }

  /** Returns the converted class with this full name, or null. */
  public @Nullable Class<?> classNamed(String name) {
    return Stream.of(converters)
        .map(Converter::type)
        .filter(it -> it.getName().equals(name))
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns whether only a converter knows the value's contents. Lists, sets and maps are always
   * examined through their interfaces, because a field of such an interface bypasses the converter.
   */
  public boolean isOpaque(@Nullable Object value) {
    return value != null
        && find(value.getClass()) != null
        && !(value instanceof List || value instanceof Set || value instanceof Map);
  }

  /**
   * Returns the stored form of a value if {@linkplain #isOpaque only its converter knows its
   * contents}, and otherwise the value itself.
   */
  public Object contentsOf(Object value) {
    Converter converter = isOpaque(value) ? find(value.getClass()) : null;
    return converter == null ? value : converter.toStored().apply(value);
  }
}
