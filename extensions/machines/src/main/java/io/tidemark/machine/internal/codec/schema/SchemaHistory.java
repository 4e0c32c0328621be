package io.tidemark.machine.internal.codec.schema;

import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machine.internal.reflect.ValueConverters;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Holds the schema changes (such as added or renamed fields) and the custom converters that an
 * application has declared for a state machine type. The JSON codec derives from them what each
 * class looked like in an older version.
 *
 * @param all the individual changes, oldest first
 * @param converters the application's functions that store one class as another, which apply in
 *     every schema version
 */
public record SchemaHistory(List<SchemaChangeStep> all, ValueConverters converters) {
  public static final SchemaHistory NONE = new SchemaHistory(List.of(), ValueConverters.NONE);

  /** Returns a history with one more converter, or throws if that would replace a built-in format. */
  @SuppressWarnings("unchecked") // Each function receives only instances of its declared class.
  public SchemaHistory withConverter(
      Class<?> type, Class<?> stored, Function<?, ?> toStored, Function<?, ?> fromStored) {
    if (type.isPrimitive()
        || ScalarFormat.ALL.keySet().stream().anyMatch(type::isAssignableFrom)
        || !ContainerTypes.within(type).isEmpty()) {
      throw new CodecException(
          "%s has a built-in format, which a converter cannot replace; wrap it in a class of your own, and convert that class",
          type.getTypeName());
    }
    var converter =
        new ValueConverters.Converter(
            type,
            stored,
            (Function<Object, Object>) toStored,
            (Function<Object, Object>) fromStored);
    return new SchemaHistory(all, converters.plus(converter));
  }

  /** Returns a history with these steps appended, or throws if one cannot follow the earlier steps. */
  public SchemaHistory plus(List<SchemaChangeStep> more) {
    List<SchemaChangeStep> next = new ArrayList<>(all);
    for (SchemaChangeStep change : more) {
      if (change.version() < version()) {
        throw new CodecException(
            "the schema change to version %s follows that to %s; declare the oldest first",
            change.version(), version());
      }
      if (change instanceof SchemaChangeStep.Converted conversion
          && conversion.from() != conversion.type()
          && !new SchemaHistory(next, converters).ofContent(conversion.type()).isEmpty()) {
        throw new CodecException(
            "%s is converted from %s, so let its earlier changes name that class",
            conversion.type().getName(), conversion.from().getName());
      }
      next.add(change);
    }
    return new SchemaHistory(List.copyOf(next), converters);
  }

  /** Returns the newest schema version, which is 1 if there are no changes. */
  public int version() {
    return all.isEmpty() ? 1 : all.get(all.size() - 1).version();
  }

  public <C extends SchemaChangeStep> List<C> ofKind(Class<C> kind) {
    return all.stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  /** Returns the history of the steps after this version. */
  public SchemaHistory after(int version) {
    return new SchemaHistory(
        all.stream().filter(it -> it.version() > version).toList(), converters);
  }

  /** Returns the steps that change the JSON of a class, newest first. */
  public List<SchemaChangeStep> ofContent(Class<?> type) {
    List<SchemaChangeStep> found = new ArrayList<>(all);
    found.removeAll(ofKind(SchemaChangeStep.RenamedClass.class));
    found.removeAll(ofKind(SchemaChangeStep.EmptyState.class));
    found.removeIf(it -> it.type() != type);
    Collections.reverse(found);
    return found;
  }

  /** Returns the steps that add, rename or remove a field of a class, newest first. */
  public List<SchemaChangeStep> ofFields(Class<?> type) {
    return ofContent(type).stream()
        .filter(it -> !(it instanceof SchemaChangeStep.Converted))
        .toList();
  }

  /** Returns the former names of a class, oldest first. */
  public Stream<String> namesOf(Class<?> type) {
    return ofKind(SchemaChangeStep.RenamedClass.class).stream()
        .filter(it -> it.type() == type)
        .map(SchemaChangeStep.RenamedClass::from);
  }

  /**
   * Rejects a conversion nested in a class with its own serializer, which would skip the conversion
   * and read old values as current ones.
   */
  public void requireNoConversionIn(JavaType opaque) {
    List<SchemaChangeStep.Converted> conversions = ofKind(SchemaChangeStep.Converted.class);
    for (SchemaChangeStep.Converted conversion : conversions) {
      boolean isReplaced =
          conversions.stream()
              .anyMatch(
                  own -> opaque.hasRawClass(own.type()) && own.version() == conversion.version());
      if (!isReplaced && contains(opaque, conversion.type(), new HashSet<>())) {
        throw new CodecException(
            "%s has a serializer of its own, which skips the conversion of %s; give it a"
                + " copy of that class, or handle the schema evolution of the whole class",
            opaque.getRawClass().getSimpleName(), conversion.type().getSimpleName());
      }
    }
  }

  /** Returns whether a value of the type can be, or contain at any depth, a value of the given class. */
  private static boolean contains(JavaType type, Class<?> part, Set<Class<?>> seen) {
    Class<?> raw = type.getRawClass();
    List<JavaType> inner =
        new ArrayList<>(
            raw.isArray()
                ? List.of(type.getContentType())
                : type.getBindings().getTypeParameters());
    if (!TypeIntrospection.isOfLibrary(raw)
        && !type.isContainerType()
        && !raw.isEnum()
        && seen.add(raw)) {
      TypeIntrospection.fieldsOf(raw).forEach(it -> inner.add(TypeIntrospection.typeOf(it, type)));
      TypeIntrospection.casesOf(raw).forEach(it -> inner.add(TypeIntrospection.of(it)));
    }
    return raw == part || inner.stream().anyMatch(it -> contains(it, part, seen));
  }

  /**
   * Rejects a conversion of a top-level value's sealed supertype. Such a value is stored under its
   * own class, so the conversion would never run.
   */
  public void requireNoConversionAbove(Class<?> type) {
    for (SchemaChangeStep.Converted conversion : ofKind(SchemaChangeStep.Converted.class)) {
      if (conversion.type() != type
          && conversion.type().isAssignableFrom(type)
          && !TypeIntrospection.casesOf(conversion.from()).equals(List.of(conversion.from()))) {
        throw new CodecException(
            "%s is stored by itself, which skips the conversion of %s; convert each of its classes",
            type.getSimpleName(), conversion.type().getSimpleName());
      }
    }
  }
}
