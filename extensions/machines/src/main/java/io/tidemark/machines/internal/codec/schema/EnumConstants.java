package io.tidemark.machines.internal.codec.schema;

import java.lang.reflect.Field;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Finds the constants of Java and Scala 3 enums by reflection, so that the JSON codec can store
 * both by name. In Scala 3, only cases without parameters count as constants.
 */
public final class EnumConstants {
  private EnumConstants() {}

  public static boolean isEnum(Class<?> type) {
    return type.isEnum() || !constantsOf(type).isEmpty();
  }

  /** Returns whether this is an anonymous class that a compiler generated for enum constants. */
  static boolean isConstantClass(Class<?> type) {
    return (type.getSuperclass() != null && type.getSuperclass().isEnum())
        || implementsTrait(type, "scala.runtime.EnumValue");
  }

  /** Returns an enum's constants by name, or an empty map if the class is not an enum. */
  public static Map<String, Object> constantsOf(Class<?> type) {
    Map<String, Object> constants = new LinkedHashMap<>();
    if (type.isEnum()) {
      Stream.of(type.getEnumConstants()).forEach(it -> constants.put(((Enum<?>) it).name(), it));
    } else if (implementsTrait(type, "scala.reflect.Enum")) {
      addScalaConstants(type, constants);
    }
    return constants;
  }

  /** Checks for a Scala 3 trait by name, because the Scala 2 library does not contain it. */
  private static boolean implementsTrait(Class<?> type, String trait) {
    return Stream.of(type.getInterfaces()).anyMatch(it -> it.getName().equals(trait));
  }

  private static void addScalaConstants(Class<?> type, Map<String, Object> constants) {
    try {
      Class<?> companion = Class.forName(type.getName() + '$', false, type.getClassLoader());
      for (Field field : companion.getFields()) {
        if (field.getType() == type) {
          constants.put(field.getName(), field.get(null));
        }
      }
    } catch (ReflectiveOperationException e) {
      throw new CodecException("the enum %s is hidden; move it into an object", type.getName());
    }
  }
}
