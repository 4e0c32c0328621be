package io.tidemark.machines.internal.reflect;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.stream.Stream;

/**
 * Decides which fields of an application's class hold data, as opposed to constants and caches.
 * Serialization and state hashing share this rule, because a state restored from a snapshot would
 * otherwise have a different hash and appear to have diverged.
 */
public final class DataFields {
  private DataFields() {}

  /**
   * Returns whether a field is part of an object's data, which excludes static and transient fields
   * and the lazy values of Scala and Kotlin.
   */
  public static boolean holdsData(Field field) {
    return (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0 && !isLazy(field);
  }

  /** Returns whether a compiler has generated the field for a lazily computed value. */
  public static boolean isLazy(Field field) {
    String name = field.getName();
    return name.contains("bitmap$")
        || name.contains("$lzy")
        || (name.endsWith("$delegate") && field.getType().getName().equals("kotlin.Lazy"))
        || Stream.of(field.getDeclaringClass().getDeclaredMethods())
            .anyMatch(it -> it.getName().equals(name + "$lzycompute"));
  }
}
