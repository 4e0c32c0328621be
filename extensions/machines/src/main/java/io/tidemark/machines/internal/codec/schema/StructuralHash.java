package io.tidemark.machines.internal.codec.schema;

import io.tidemark.machines.internal.reflect.ValueConverters;
import java.lang.reflect.Field;
import java.net.URI;
import java.util.Collection;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.PBag;

/**
 * Hashes a value by its content, so that {@code StructuralEquality}, which compares objects field
 * by field, can pair the elements of two sets in linear time. {@code hashCode} is used only where
 * the fields cannot be examined, because a class may not override it, and a malicious client can
 * choose values whose hash codes collide.
 */
final class StructuralHash {
  /**
   * A random value that keeps clients from computing collisions. It never affects the result of a
   * comparison.
   */
  private static final long SALT = UUID.randomUUID().getLeastSignificantBits();

  /**
   * The classes that are compared with {@code equals}. They include Protocol Buffers messages,
   * which cache sizes and strings in ordinary fields.
   */
  private static final ClassValue<Boolean> OPAQUE =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return TypeIntrospection.isPlatformClass(type)
              || EnumConstants.isEnum(type)
              || (OpaqueClasses.hasEquals(type) && OpaqueClasses.findProblem(type) != null)
              || Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
                  .anyMatch(it -> it.getName().contains(".protobuf"))
              || !TypeIntrospection.fieldsOf(type).stream().allMatch(Field::trySetAccessible);
        }
      };

  private final ValueConverters converters;

  StructuralHash(ValueConverters converters) {
    this.converters = converters;
  }

  /**
   * Returns whether values of the class are compared with {@code equals} rather than by their
   * fields.
   */
  static boolean isOpaque(Class<?> type) {
    return OPAQUE.get(type);
  }

  long hash(@Nullable Object value) {
    if (value == null) {
      return SALT;
    }
    if (value instanceof Long || value instanceof Integer) {
      return mix(value.getClass().hashCode(), ((Number) value).longValue());
    }
    if (converters.isOpaque(value)) {
      return OpaqueClasses.hasEquals(value.getClass())
          ? value.hashCode()
          : hash(converters.contentsOf(value));
    }
    Class<?> type = TypeIntrospection.storedClassOf(value);
    long hash = type.hashCode();
    ScalarFormat scalar = ScalarFormat.ALL.get(type);
    if (scalar != null) {
      return textOf(value, scalar).chars().asLongStream().reduce(hash, StructuralHash::mix);
    }
    Collection<?> elements = ContainerType.elementsOf(value);
    if (elements != null) {
      return hashContainer(value, elements);
    }
    if (isOpaque(type)) {
      return value.hashCode();
    }
    for (Field field : TypeIntrospection.fieldsOf(type)) {
      hash = mix(hash, hash(TypeIntrospection.readField(field, value)));
    }
    return hash;
  }

  long hashElement(Object element, boolean isMap) {
    return isMap && element instanceof Map.Entry<?, ?> entry
        ? mix(hash(entry.getKey()), hash(entry.getValue()))
        : hash(element);
  }

  private long hashContainer(Object container, Collection<?> elements) {
    boolean isMap = ContainerType.isMap(container.getClass());
    boolean isUnordered = isMap || ContainerType.isSet(container) || container instanceof PBag;
    // Different seeds tell empty maps, sets and lists apart.
    long hash;
    if (isMap) {
      hash = 1;
    } else if (isUnordered) {
      hash = 2;
    } else {
      hash = 3;
    }
    for (Object element : elements) {
      long next = hashElement(element, isMap);
      hash = isUnordered ? hash + mix(0, next) : mix(hash, next);
    }
    return hash;
  }

  /** Returns the text by which a scalar is hashed, which is the same for equal values. */
  private static String textOf(Object value, ScalarFormat scalar) {
    if (value instanceof URI) {
      // Equal URIs may differ in the case of some parts.
      return value.toString().toLowerCase(Locale.ROOT) + value.hashCode();
    }
    try {
      return value instanceof Number ? value.toString() : scalar.print().apply(value);
    } catch (RuntimeException hasNoExactText) {
      return "";
    }
  }

  /** Combines a hash with the next value, in a way that depends on their order. */
  private static long mix(long hash, long next) {
    return scramble(scramble(hash) + next);
  }

  private static long scramble(long bits) {
    long salted = bits ^ SALT;
    long factor = 0x9e3779b97f4a7c15L;
    return Math.multiplyHigh(salted, factor) ^ (salted * factor);
  }
}
