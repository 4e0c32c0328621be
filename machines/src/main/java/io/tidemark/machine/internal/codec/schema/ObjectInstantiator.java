package io.tidemark.machine.internal.codec.schema;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Creates an object from the values of its fields.
 *
 * @param fields in the order of these values
 */
public record ObjectInstantiator(List<Field> fields, Call call) {
  /** A modifier that Java 17 does not name. */
  private static final int ENUM = 0x4000;

  interface Call {
    Object with(Object[] values) throws ReflectiveOperationException;
  }

  /** Returns null for a class without a constructor that fits. */
  public static ObjectInstantiator of(Class<?> type) {
    for (Field field : type.getFields()) {
      if (field.getName().equals("MODULE$") && field.trySetAccessible()) {
        return new ObjectInstantiator(List.of(), values -> field.get(null));
      }
    }
    List<Field> all = TypeIntrospection.fieldsOf(type);
    if (type.isHidden()
        || !all.stream().allMatch(it -> !it.isSynthetic() && it.trySetAccessible())) {
      return null;
    }
    List<Class<?>> types = all.stream().<Class<?>>map(Field::getType).toList();
    return Stream.of(type.getDeclaredConstructors())
        .filter(Constructor::trySetAccessible)
        .sorted(
            Comparator.<Constructor<?>>comparingInt(it -> -it.getParameterCount())
                .thenComparing(Constructor::toString))
        .map(
            it -> {
              List<Field> named = type.isRecord() ? null : fieldsByName(it, all);
              if (it.getParameterCount() == 0 && !type.isRecord()) {
                return new ObjectInstantiator(
                    all, values -> filled(callOf(it).with(new Object[0]), all, values));
              } else if (named != null) {
                return new ObjectInstantiator(named, callOf(it));
              }
              return List.of(it.getParameterTypes()).equals(types)
                  ? new ObjectInstantiator(all, callOf(it))
                  : null;
            })
        .filter(Objects::nonNull)
        .reduce((best, it) -> it.fields().size() > best.fields().size() ? it : best)
        .orElse(null);
  }

  /** Scala 3 marks each case of an enum as an enum, and reflection refuses to create those. */
  private static Call callOf(Constructor<?> constructor) {
    if ((constructor.getDeclaringClass().getModifiers() & ENUM) == 0) {
      return constructor::newInstance;
    }
    return values -> {
      try {
        return MethodHandles.lookup().unreflectConstructor(constructor).invokeWithArguments(values);
      } catch (Throwable e) {
        throw new InvocationTargetException(e);
      }
    };
  }

  private static List<Field> fieldsByName(Constructor<?> constructor, List<Field> all) {
    List<Field> found = new ArrayList<>();
    for (Parameter parameter : constructor.getParameters()) {
      String name = nameOf(parameter, parameter.getName());
      all.stream()
          .filter(
              it ->
                  it.getType() == parameter.getType()
                      && (it.getName().equals(parameter.getName())
                          || nameOf(it, it.getName()).equals(name)))
          .reduce((inherited, own) -> own)
          .ifPresent(found::add);
    }
    return found.size() == constructor.getParameterCount() ? found : null;
  }

  public static String nameOf(AnnotatedElement element, String own) {
    JsonProperty named = element.getAnnotation(JsonProperty.class);
    return named == null || named.value().isEmpty() ? own : named.value();
  }

  private static Object filled(Object target, List<Field> fields, Object[] values)
      throws IllegalAccessException {
    for (int i = 0; i < values.length; i++) {
      fields.get(i).set(target, values[i]);
    }
    return target;
  }

  /** Throws if the constructor rejects or changes a value. */
  public Object create(Class<?> type, Object[] values) {
    Object created;
    try {
      created = call.with(values);
    } catch (ReflectiveOperationException e) {
      throw new CodecException(
          "the constructor of %s fails: %s; let it accept stored values",
          type.getSimpleName(), Objects.requireNonNullElse(e.getCause(), e));
    }
    for (int i = 0; i < values.length; i++) {
      if (!holds(fields.get(i), created, values[i])) {
        throw CodecException.inField(
            type,
            fields.get(i).getName(),
            "the constructor changes its value; move that step into a factory method");
      }
    }
    return created;
  }

  /** It creates no objects for the usual numbers. */
  private static boolean holds(Field field, Object owner, Object value) {
    try {
      if (field.getType() == long.class && value instanceof Long number) {
        return field.getLong(owner) == number;
      } else if (field.getType() == int.class && value instanceof Integer number) {
        return field.getInt(owner) == number;
      }
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
    return StructuralEquality.same(value, TypeIntrospection.get(field, owner));
  }
}
