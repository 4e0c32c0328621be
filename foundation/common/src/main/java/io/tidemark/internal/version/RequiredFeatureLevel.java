package io.tidemark.internal.version;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Computes the lowest {@link FeatureLevel} (cluster-wide format version) at which a message or
 * metadata record may be used, from the {@link SinceFeatureLevel} annotations on its type and its
 * non-empty fields. Callers compare the result with the level in use, to avoid writing something
 * that an older release cannot read.
 */
public final class RequiredFeatureLevel {
  private record Component(Method accessor, int level) {}

  /** The {@link SinceFeatureLevel}s of one class. */
  private record DeclaredLevels(
      int level, List<Component> components, Map<String, Integer> constants) {}

  private static final ClassValue<DeclaredLevels> DECLARED_LEVELS =
      new ClassValue<>() {
        @Override
        protected DeclaredLevels computeValue(Class<?> type) {
          List<Component> components = new ArrayList<>();
          Map<String, Integer> constants = new HashMap<>();
          if (type.isRecord()) {
            for (RecordComponent component : type.getRecordComponents()) {
              Method accessor = component.getAccessor();
              accessor.setAccessible(true);
              components.add(new Component(accessor, levelOf(component)));
            }
          } else {
            for (Field constant : type.getFields()) {
              constants.put(constant.getName(), levelOf(constant));
            }
          }
          return new DeclaredLevels(levelOf(type), components, constants);
        }
      };

  private RequiredFeatureLevel() {}

  private static int levelOf(AnnotatedElement element) {
    SinceFeatureLevel since = element.getAnnotation(SinceFeatureLevel.class);
    return since == null || since.ignorable() ? 1 : since.value();
  }

  /** Returns the level that a value needs, at least 1, searching records, collections and maps. */
  public static int of(@Nullable Object value) {
    if (value instanceof Collection<?> elements) {
      int level = 1;
      for (Object element : elements) {
        level = Math.max(level, of(element));
      }
      return level;
    } else if (value instanceof Map<?, ?> map) {
      return Math.max(of(map.keySet()), of(map.values()));
    } else if (value instanceof Enum<?> constant) {
      return DECLARED_LEVELS
          .get(constant.getDeclaringClass())
          .constants()
          .getOrDefault(constant.name(), 1);
    }
    return value instanceof java.lang.Record ? ofRecord(value) : 1;
  }

  private static int ofRecord(Object record) {
    DeclaredLevels declared = DECLARED_LEVELS.get(record.getClass());
    int level = declared.level();
    for (Component component : declared.components()) {
      Object value = readComponent(component.accessor(), record);
      level = Math.max(level, isEmpty(value) ? 1 : Math.max(component.level(), of(value)));
    }
    return level;
  }

  private static @Nullable Object readComponent(Method accessor, Object record) {
    try {
      return accessor.invoke(record);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot call " + accessor, e);
    }
  }

  /**
   * Returns whether a field is null, false, zero or empty, so that nothing is lost if an older
   * release drops it.
   */
  private static boolean isEmpty(@Nullable Object value) {
    return value == null
        || Boolean.FALSE.equals(value)
        || "".equals(value)
        || (value instanceof Number number && number.doubleValue() == 0)
        || (value instanceof Collection<?> elements && elements.isEmpty())
        || (value instanceof Map<?, ?> map && map.isEmpty());
  }
}
