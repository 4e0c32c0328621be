package io.tidemark.machines.internal.codec.schema;

import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machines.internal.reflect.FormerClasses;
import io.tidemark.machines.internal.reflect.ValueConverters;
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
 * @param steps the individual changes, oldest first
 * @param converters the application's functions that store one class as another, which apply in
 *     every schema version
 */
public record SchemaHistory(List<SchemaChangeStep> steps, ValueConverters converters) {
  public static final SchemaHistory NONE = new SchemaHistory(List.of(), ValueConverters.NONE);

  /**
   * Returns a history with one more converter, or throws if that would replace a built-in format.
   */
  @SuppressWarnings("unchecked") // Each function receives only instances of its declared class.
  public SchemaHistory withConverter(
      Class<?> type, Class<?> storedType, Function<?, ?> toStored, Function<?, ?> fromStored) {
    if (type.isPrimitive()
        || ScalarFormat.ALL.keySet().stream().anyMatch(type::isAssignableFrom)
        || !ContainerTypes.assignableTo(type).isEmpty()) {
      throw new CodecException(
          "%s has a built-in format, which a converter cannot replace; wrap it in a class of your own, and convert that class",
          type.getTypeName());
    }
    var converter =
        new ValueConverters.Converter(
            type,
            storedType,
            (Function<Object, Object>) toStored,
            (Function<Object, Object>) fromStored);
    return new SchemaHistory(steps, converters.plus(converter));
  }

  /**
   * Returns a history with these steps appended, or throws if one cannot follow the earlier steps.
   */
  public SchemaHistory plus(List<SchemaChangeStep> addedSteps) {
    List<SchemaChangeStep> combined = new ArrayList<>(steps);
    for (SchemaChangeStep change : addedSteps) {
      if (change.version() < version()) {
        throw new CodecException(
            "the schema change to version %s follows that to %s; declare the oldest first",
            change.version(), version());
      }
      if (change instanceof SchemaChangeStep.Converted conversion
          && conversion.from() != conversion.type()
          && !new SchemaHistory(combined, converters)
              .contentChangesOf(conversion.type())
              .isEmpty()) {
        throw new CodecException(
            "%s is converted from %s, so let its earlier changes name that class",
            conversion.type().getName(), conversion.from().getName());
      }
      combined.add(change);
    }
    return new SchemaHistory(List.copyOf(combined), converters);
  }

  /** Returns the newest schema version, which is 1 if there are no changes. */
  public int version() {
    return steps.isEmpty() ? 1 : steps.get(steps.size() - 1).version();
  }

  public <C extends SchemaChangeStep> List<C> stepsOfKind(Class<C> kind) {
    return steps.stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  /** Returns the history of the steps after this version. */
  public SchemaHistory after(int version) {
    return new SchemaHistory(
        steps.stream().filter(it -> it.version() > version).toList(), converters);
  }

  /** Returns the classes as they were before all of these steps. */
  public FormerClasses formerClasses() {
    FormerClasses classes = new FormerClasses();
    for (SchemaChangeStep step : steps.reversed()) {
      switch (step) {
        case SchemaChangeStep.RenamedClass it -> classes.undoRenamedClass(it.type(), it.from());
        case SchemaChangeStep.RenamedField it ->
            classes.undoRenamedField(it.type(), it.from(), it.to());
        case SchemaChangeStep.AddedField it -> classes.undoAddedField(it.type(), it.name());
        case SchemaChangeStep.Converted _,
            SchemaChangeStep.RemovedField _,
            SchemaChangeStep.EmptyState _ -> {}
      }
    }
    // Conversions come last, because the copy of a former class inherits that class's former name.
    stepsOfKind(SchemaChangeStep.Converted.class)
        .reversed()
        .forEach(it -> classes.undoConversion(it.from(), it.type(), it.down()));
    return classes;
  }

  /** Returns the steps that change the JSON of a class, newest first. */
  public List<SchemaChangeStep> contentChangesOf(Class<?> type) {
    List<SchemaChangeStep> changes = new ArrayList<>(steps);
    changes.removeAll(stepsOfKind(SchemaChangeStep.RenamedClass.class));
    changes.removeAll(stepsOfKind(SchemaChangeStep.EmptyState.class));
    changes.removeIf(it -> it.type() != type);
    Collections.reverse(changes);
    return changes;
  }

  /** Returns the steps that add, rename or remove a field of a class, newest first. */
  public List<SchemaChangeStep> fieldChangesOf(Class<?> type) {
    return contentChangesOf(type).stream()
        .filter(it -> !(it instanceof SchemaChangeStep.Converted))
        .toList();
  }

  /** Returns the former names of a class, oldest first. */
  public Stream<String> formerNamesOf(Class<?> type) {
    return stepsOfKind(SchemaChangeStep.RenamedClass.class).stream()
        .filter(it -> it.type() == type)
        .map(SchemaChangeStep.RenamedClass::from);
  }

  /**
   * Rejects a conversion nested in a class with its own serializer, which would skip the conversion
   * and read old values as current ones.
   */
  public void requireNoNestedConversion(JavaType customSerializedType) {
    List<SchemaChangeStep.Converted> conversions = stepsOfKind(SchemaChangeStep.Converted.class);
    for (SchemaChangeStep.Converted conversion : conversions) {
      boolean isReplaced =
          conversions.stream()
              .anyMatch(
                  own ->
                      customSerializedType.hasRawClass(own.type())
                          && own.version() == conversion.version());
      if (!isReplaced && contains(customSerializedType, conversion.type(), new HashSet<>())) {
        throw new CodecException(
            "%s has a serializer of its own, which skips the conversion of %s; give it a"
                + " copy of that class, or handle the schema evolution of the whole class",
            customSerializedType.getRawClass().getSimpleName(), conversion.type().getSimpleName());
      }
    }
  }

  /**
   * Returns whether a value of the type can be, or contain at any depth, a value of the given
   * class.
   */
  private static boolean contains(JavaType type, Class<?> target, Set<Class<?>> visited) {
    Class<?> raw = type.getRawClass();
    List<JavaType> nestedTypes =
        new ArrayList<>(
            raw.isArray()
                ? List.of(type.getContentType())
                : type.getBindings().getTypeParameters());
    if (!TypeIntrospection.isPlatformClass(raw)
        && !type.isContainerType()
        && !raw.isEnum()
        && visited.add(raw)) {
      TypeIntrospection.fieldsOf(raw)
          .forEach(it -> nestedTypes.add(TypeIntrospection.fieldTypeOf(it, type)));
      TypeIntrospection.concreteClassesOf(raw)
          .forEach(it -> nestedTypes.add(TypeIntrospection.javaTypeOf(it)));
    }
    return raw == target || nestedTypes.stream().anyMatch(it -> contains(it, target, visited));
  }

  /**
   * Rejects a conversion of a top-level value's sealed supertype. Such a value is stored under its
   * own class, so the conversion would never run.
   */
  public void requireNoSupertypeConversion(Class<?> type) {
    for (SchemaChangeStep.Converted conversion : stepsOfKind(SchemaChangeStep.Converted.class)) {
      if (conversion.type() != type
          && conversion.type().isAssignableFrom(type)
          && !TypeIntrospection.concreteClassesOf(conversion.from())
              .equals(List.of(conversion.from()))) {
        throw new CodecException(
            "%s is stored by itself, which skips the conversion of %s; convert each of its classes",
            type.getSimpleName(), conversion.type().getSimpleName());
      }
    }
  }
}
