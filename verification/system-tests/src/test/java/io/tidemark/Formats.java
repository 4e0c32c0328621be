package io.tidemark;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.version.SinceFeatureLevel;
import io.tidemark.internal.wire.ControlMessage;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The parts of formats by their names, each with the feature level that has added it. */
final class Formats {
  /**
   * @param detail a field's type, or a constant's value
   */
  record Part(int level, String name, String detail) {
    static Part parse(String line) {
      String[] words = line.split(" ", 3);
      return new Part(Integer.parseInt(words[0]), words[1], words[2]);
    }

    @Override
    public String toString() {
      return level + " " + name + " " + detail;
    }
  }

  private final SortedMap<String, Part> parts = new TreeMap<>();
  private final Map<Class<?>, Integer> reached = new HashMap<>();

  List<Part> parts() {
    return List.copyOf(parts.values());
  }

  /**
   * Adds a type and all that it can contain. Those have its level, unless they name a higher one.
   */
  Formats add(Type type, int outerLevel) {
    if (type instanceof ParameterizedType generic) {
      add(generic.getRawType(), outerLevel);
      Stream.of(generic.getActualTypeArguments()).forEach(it -> add(it, outerLevel));
    } else if (type instanceof Class<?> plain && isFormat(plain)) {
      int level = levelOf(plain, outerLevel);
      if (level < reached.getOrDefault(plain, Integer.MAX_VALUE)) {
        reached.put(plain, level);
        addMembers(plain, level);
      }
    }
    return this;
  }

  /** A metadata image exists only in memory. A backup stores it as metadata records. */
  private static boolean isFormat(Class<?> type) {
    return type.getName().startsWith("io.tidemark.") && type != MetadataImage.class;
  }

  private void addMembers(Class<?> type, int level) {
    if (type.isEnum()) {
      Stream.of(type.getFields())
          .filter(Field::isEnumConstant)
          .forEach(it -> put(levelOf(it, level), nameOf(type) + "." + it.getName(), "constant"));
    } else if (type.isSealed()) {
      Stream.of(type.getPermittedSubclasses()).forEach(it -> add(it, level));
    } else if (type.isRecord()) {
      put(level, nameOf(type), "record");
      for (RecordComponent field : type.getRecordComponents()) {
        String detail = field.getGenericType().getTypeName().replaceAll("[\\w.$]+[.$]", "");
        put(levelOf(field, level), nameOf(type) + "." + field.getName(), detail);
        add(field.getGenericType(), levelOf(field, level));
      }
    }
  }

  void addConstant(Field constant) {
    try {
      constant.setAccessible(true);
      put(
          levelOf(constant, 1),
          nameOf(constant.getDeclaringClass()) + "." + constant.getName(),
          "= " + constant.get(null));
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  private void put(int level, String name, String detail) {
    parts.put(name, new Part(level, name, detail));
  }

  private static int levelOf(AnnotatedElement element, int outerLevel) {
    SinceFeatureLevel since = element.getAnnotation(SinceFeatureLevel.class);
    return since == null ? outerLevel : Math.max(outerLevel, since.value());
  }

  private static String nameOf(Class<?> type) {
    ControlMessage.Name name = type.getAnnotation(ControlMessage.Name.class);
    return name != null
        ? name.value()
        : type.getName().substring(type.getPackageName().length() + 1);
  }
}
