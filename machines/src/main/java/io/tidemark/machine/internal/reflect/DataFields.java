package io.tidemark.machine.internal.reflect;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.stream.Stream;

/** The fields that count. The codec and the fingerprint must agree on them. */
public final class DataFields {
  private DataFields() {}

  /** A transient field is a cache, and so is a lazy value of Scala. */
  public static boolean holdsData(Field field) {
    return (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
        && !field.getName().contains("bitmap$")
        && !field.getName().contains("$lzy")
        && Stream.of(field.getDeclaringClass().getDeclaredMethods())
            .noneMatch(it -> it.getName().equals(field.getName() + "$lzycompute"));
  }
}
