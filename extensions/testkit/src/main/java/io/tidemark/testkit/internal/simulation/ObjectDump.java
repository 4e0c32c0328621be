package io.tidemark.testkit.internal.simulation;

import io.tidemark.machines.internal.reflect.DataFields;
import io.tidemark.machines.internal.reflect.ValueConverters;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Renders an object and everything that it contains as text. The test kit compares such texts to
 * detect mutated or diverging states, and shows them in failure messages.
 *
 * <p>It reads fields by reflection, because the application's serializer, {@code equals} or {@code
 * toString} could hide a difference. Transient fields and the lazy values of Scala and Kotlin are
 * ignored, and sets and maps are sorted. Classes of the JDK, Scala and Akka that are not containers
 * are rendered with {@code toString}, and a class for which the application has registered a
 * converter is rendered in its converted form.
 */
public final class ObjectDump {
  private static final ClassValue<List<Field>> FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          List<Field> fields = new ArrayList<>();
          for (Class<?> declaringClass = type;
              declaringClass != null;
              declaringClass = declaringClass.getSuperclass()) {
            for (Field field : declaringClass.getDeclaredFields()) {
              if (DataFields.holdsData(field) && !field.isSynthetic() && field.trySetAccessible()) {
                fields.add(field);
              }
            }
          }
          return fields;
        }
      };

  /** The objects on the path from the root to the current object, for detecting cycles. */
  private final Set<Object> path = Collections.newSetFromMap(new IdentityHashMap<>(4));

  private final ValueConverters converters;

  private ObjectDump(ValueConverters converters) {
    this.converters = converters;
  }

  public static String of(@Nullable Object value) {
    return of(value, ValueConverters.NONE);
  }

  /**
   * Renders a value, using the converted form of classes that have a converter. Their raw fields
   * may be caches, which would make equal values look different.
   */
  static String of(@Nullable Object value, ValueConverters converters) {
    return new ObjectDump(converters).render(value);
  }

  private String render(@Nullable Object value) {
    if (value == null
        || value instanceof Integer
        || value instanceof Boolean
        || value instanceof Enum) {
      return String.valueOf(value);
    }
    if (value instanceof Long) {
      return value + "L";
    }
    if (value instanceof String) {
      return "\"" + value + "\"";
    }
    if (!path.add(value)) {
      return "(cycle)";
    }
    String text =
        converters.isOpaque(value)
            ? render(converters.contentsOf(value))
            : renderContents(convertScalaContainer(value));
    path.remove(value);
    return text;
  }

  /**
   * Converts Scala's containers to Java collections. Equal Scala collections can differ in class
   * and iteration order, which must not affect the text.
   */
  private static Object convertScalaContainer(Object value) {
    if (value instanceof scala.collection.Map<?, ?> map) {
      return CollectionConverters.asJava(map);
    }
    if (value instanceof scala.collection.Set<?> set) {
      return CollectionConverters.asJava(set);
    }
    if (value instanceof scala.collection.Iterable<?> iterable) {
      return CollectionConverters.asJavaCollection(iterable);
    }
    if (value instanceof scala.Product product
        && product.getClass().getName().startsWith("scala.")) {
      return List.of(
          product.productPrefix(), CollectionConverters.asJava(product.productIterator().toList()));
    }
    return value;
  }

  private String renderContents(Object value) {
    List<String> parts = new ArrayList<>();
    if (value instanceof Map<?, ?> map) {
      map.forEach((key, entryValue) -> parts.add(render(key) + "=" + render(entryValue)));
    } else if (value instanceof Collection<?> collection) {
      collection.forEach(it -> parts.add(render(it)));
    } else if (value instanceof Optional<?> optional) {
      optional.ifPresent(it -> parts.add(render(it)));
    } else if (value instanceof ByteBuffer bytes) {
      for (int i = bytes.position(); i < bytes.limit(); i++) {
        parts.add(String.valueOf(bytes.get(i)));
      }
    } else if (value.getClass().isArray()) {
      for (int i = 0; i < Array.getLength(value); i++) {
        parts.add(render(Array.get(value, i)));
      }
    } else if (isLibraryClass(value.getClass().getName())) {
      return value.toString();
    } else {
      FIELDS
          .get(value.getClass())
          .forEach(it -> parts.add(it.getName() + "=" + render(readField(it, value))));
      return value.getClass().getSimpleName() + parts;
    }
    if (value instanceof Map || value instanceof Set) {
      Collections.sort(parts);
    }
    return parts.toString();
  }

  /**
   * Returns whether a class is rendered with its own text instead of by reflection. The fields of
   * these libraries' classes may be inaccessible, be caches, or refer to a whole actor system.
   */
  private static boolean isLibraryClass(String name) {
    return name.startsWith("java.") || name.startsWith("scala.") || name.startsWith("akka.");
  }

  private static @Nullable Object readField(Field field, Object value) {
    try {
      return field.get(value);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
