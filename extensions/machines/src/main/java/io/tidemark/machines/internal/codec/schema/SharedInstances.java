package io.tidemark.machines.internal.codec.schema;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the instances that a class keeps in static fields, such as a Kotlin {@code object} or a
 * Java singleton. Applications compare these by identity, so deserializing a state machine's value
 * must not create a second instance. The JSON codec uses this class to return the existing
 * singleton, and to reject classes with constants that no copy would be equal to.
 */
final class SharedInstances {
  private SharedInstances() {}

  /** Returns the only instance of a singleton class, or null for any other class. */
  static @Nullable Object singletonOf(Class<?> type) {
    for (Field field : type.getFields()) {
      if (field.getName().equals("MODULE$") && field.trySetAccessible()) {
        return TypeIntrospection.readField(field, null);
      }
    }
    if (type.isRecord()
        || constructorsOf(type).anyMatch(it -> it.getParameterCount() > 0)
        || !TypeIntrospection.fieldsOf(type).stream().allMatch(SharedInstances::isFinal)) {
      return null;
    }
    // A class with fields and an accessible constructor can have instances with other contents.
    List<Field> holders = controlsInstances(type) ? staticFieldsHolding(type) : List.of();
    if (!holders.stream().allMatch(SharedInstances::isFinal)) {
      return null;
    }
    List<Object> instances =
        holders.stream().map(it -> TypeIntrospection.readField(it, null)).distinct().toList();
    return instances.size() == 1 && type.isInstance(instances.get(0)) ? instances.get(0) : null;
  }

  /** Returns whether the class has constants that no copy would be equal to. */
  static boolean reliesOnIdentity(Class<?> type) {
    return !OpaqueClasses.hasEquals(type)
        && controlsInstances(type)
        && !staticFieldsHolding(type).isEmpty();
  }

  /**
   * Returns whether other code cannot create instances with new contents, because the class has
   * only private constructors or no fields.
   */
  private static boolean controlsInstances(Class<?> type) {
    return hasPrivateConstructors(type) || TypeIntrospection.fieldsOf(type).isEmpty();
  }

  /**
   * Returns the static fields, in the class and in closely related classes, that hold its
   * instances.
   */
  private static List<Field> staticFieldsHolding(Class<?> type) {
    List<Class<?>> owners = new ArrayList<>(List.of(type.getInterfaces()));
    owners.add(type);
    owners.add(type.getSuperclass());
    if (hasPrivateConstructors(type)) {
      // This covers Kotlin's companion objects, and Java's idiom with a nested holder class.
      owners.add(type.getEnclosingClass());
      owners.addAll(List.of(type.getDeclaredClasses()));
    }
    return owners.stream()
        .filter(Objects::nonNull)
        .flatMap(it -> Stream.of(it.getDeclaredFields()))
        .filter(it -> holdsInstance(it, type))
        .toList();
  }

  private static boolean holdsInstance(Field field, Class<?> type) {
    return Modifier.isStatic(field.getModifiers())
        && field.getType().isAssignableFrom(type)
        && field.trySetAccessible()
        && (field.getType() == type
            || (isFinal(field) && type.isInstance(TypeIntrospection.readField(field, null))));
  }

  private static boolean hasPrivateConstructors(Class<?> type) {
    return constructorsOf(type).allMatch(it -> Modifier.isPrivate(it.getModifiers()));
  }

  /**
   * Returns a class's constructors, without the accessible duplicates that Kotlin generates for
   * private ones.
   */
  static Stream<Constructor<?>> constructorsOf(Class<?> type) {
    return Stream.of(type.getDeclaredConstructors())
        .filter(it -> !it.isSynthetic() || Modifier.isPrivate(it.getModifiers()));
  }

  private static boolean isFinal(Field field) {
    return Modifier.isFinal(field.getModifiers());
  }
}
