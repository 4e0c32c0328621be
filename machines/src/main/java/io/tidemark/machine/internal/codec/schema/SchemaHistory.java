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
 * Holds what an application has declared about the stored form of its classes.
 *
 * @param all the steps of the schema changes, oldest first
 * @param converters apply in every version
 */
public record SchemaHistory(List<SchemaChangeStep> all, ValueConverters converters) {
  public static final SchemaHistory NONE = new SchemaHistory(List.of(), ValueConverters.NONE);

  /** Adds a converter, unless it would replace the format of a standard class. */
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

  /** Throws if a step cannot follow the earlier ones. */
  public SchemaHistory plus(List<SchemaChangeStep> more) {
    List<SchemaChangeStep> next = new ArrayList<>(all);
    for (SchemaChangeStep change : more) {
      if (change.version() < version()) {
        throw new CodecException(
            "the schema change to version %s follows that to %s; declare the oldest first",
            change.version(), version());
      }
      if (change instanceof SchemaChangeStep.Converted it
          && it.from() != it.type()
          && !new SchemaHistory(next, converters).ofContent(it.type()).isEmpty()) {
        throw new CodecException(
            "%s is converted from %s, so let its earlier changes name that class",
            it.type().getName(), it.from().getName());
      }
      next.add(change);
    }
    return new SchemaHistory(List.copyOf(next), converters);
  }

  public int version() {
    return all.isEmpty() ? 1 : all.get(all.size() - 1).version();
  }

  public <C extends SchemaChangeStep> List<C> ofKind(Class<C> kind) {
    return all.stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  /** Those that a value of this version has not had. */
  public SchemaHistory after(int version) {
    return new SchemaHistory(
        all.stream().filter(it -> it.version() > version).toList(), converters);
  }

  /** Those that change the JSON of a class, newest first. */
  public List<SchemaChangeStep> ofContent(Class<?> type) {
    List<SchemaChangeStep> found = new ArrayList<>(all);
    found.removeAll(ofKind(SchemaChangeStep.RenamedClass.class));
    found.removeAll(ofKind(SchemaChangeStep.EmptyState.class));
    found.removeIf(it -> it.type() != type);
    Collections.reverse(found);
    return found;
  }

  /** Those that add, rename or remove a field of a class, newest first. */
  public List<SchemaChangeStep> ofFields(Class<?> type) {
    return ofContent(type).stream()
        .filter(it -> !(it instanceof SchemaChangeStep.Converted))
        .toList();
  }

  /** The former names of a class, oldest first. */
  public Stream<String> namesOf(Class<?> type) {
    return ofKind(SchemaChangeStep.RenamedClass.class).stream()
        .filter(it -> it.type() == type)
        .map(SchemaChangeStep.RenamedClass::from);
  }

  /** For a class with a serializer of its own, which would read the former values as today's. */
  public void requireNoConversionIn(JavaType opaque) {
    List<SchemaChangeStep.Converted> conversions = ofKind(SchemaChangeStep.Converted.class);
    for (SchemaChangeStep.Converted it : conversions) {
      boolean isReplaced =
          conversions.stream()
              .anyMatch(own -> opaque.hasRawClass(own.type()) && own.version() == it.version());
      if (!isReplaced && contains(opaque, it.type(), new HashSet<>())) {
        throw new CodecException(
            "%s has a serializer of its own, which skips the conversion of %s; give it a copy of that class, or migrate it as a whole",
            opaque.getRawClass().getSimpleName(), it.type().getSimpleName());
      }
    }
  }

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

  /** For a class that is a whole payload. It is stored without its sealed type. */
  public void requireNoConversionAbove(Class<?> type) {
    for (SchemaChangeStep.Converted it : ofKind(SchemaChangeStep.Converted.class)) {
      if (it.type() != type
          && it.type().isAssignableFrom(type)
          && !TypeIntrospection.casesOf(it.from()).equals(List.of(it.from()))) {
        throw new CodecException(
            "%s is stored by itself, which skips the conversion of %s; convert each of its classes",
            type.getSimpleName(), it.type().getSimpleName());
      }
    }
  }
}
