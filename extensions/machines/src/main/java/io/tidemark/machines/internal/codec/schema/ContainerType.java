package io.tidemark.machines.internal.codec.schema;

import java.lang.reflect.Array;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Describes one class of collection, map or optional that may appear in a state machine's stored
 * values: whether it keeps an order, and how deserialization rebuilds it from its elements. The
 * elements of a map are its entries.
 */
public record ContainerType(Class<?> type, Order order, Function<Content, Object> factory) {
  public enum Order {
    /** Equal values may have different orders, for example in two JVMs. */
    NONE,
    INSERTED,
    SORTED
  }

  /**
   * The deserialized contents from which a container is rebuilt.
   *
   * @param comparator null for the natural order, and for a container that is not sorted
   * @param elementClass the class of the elements or keys
   */
  public record Content(
      List<Object> elements, @Nullable Comparator<Object> comparator, Class<?> elementClass) {
    <C extends Collection<Object>> C addTo(C collection) {
      collection.addAll(elements);
      return collection;
    }

    <M extends Map<Object, Object>> M putInto(M map) {
      for (Object element : elements) {
        Map.Entry<?, ?> entry = (Map.Entry<?, ?>) element;
        map.put(entry.getKey(), entry.getValue());
      }
      return map;
    }

    Map<Object, Object> asMap() {
      return putInto(new LinkedHashMap<>());
    }

    Content reversed() {
      List<Object> copy = new ArrayList<>(elements);
      Collections.reverse(copy);
      return new Content(copy, comparator, elementClass);
    }
  }

  static boolean isSet(Object value) {
    return value instanceof Set || value instanceof scala.collection.Set;
  }

  static boolean isMap(Class<?> type) {
    return Map.class.isAssignableFrom(type) || scala.collection.Map.class.isAssignableFrom(type);
  }

  /**
   * Returns the elements of any container, even one that cannot be stored, or null for other
   * values.
   */
  public static @Nullable Collection<?> elementsOf(Object value) {
    if (value instanceof Collection<?> it) {
      return it;
    } else if (value instanceof Map<?, ?> it) {
      return it.entrySet();
    } else if (value instanceof Optional<?> it) {
      return it.isEmpty() ? List.of() : List.of(it.get());
    } else if (value instanceof OptionalInt it) {
      return it.stream().boxed().toList();
    } else if (value instanceof OptionalLong it) {
      return it.stream().boxed().toList();
    } else if (value instanceof OptionalDouble it) {
      return it.stream().boxed().toList();
    } else if (value instanceof scala.collection.Map<?, ?> it) {
      return CollectionConverters.asJava(it).entrySet();
    } else if (value instanceof scala.collection.Iterable<?> it) {
      return CollectionConverters.asJavaCollection(it);
    } else if (value instanceof scala.Option<?> it) {
      return CollectionConverters.asJava(it.toList());
    } else if (value.getClass().isArray()) {
      return IntStream.range(0, Array.getLength(value)).mapToObj(i -> Array.get(value, i)).toList();
    }
    return null;
  }

  /** Returns the elements of a value that is known to be a collection, map, array or optional. */
  public static Collection<?> requireElementsOf(Object container) {
    Collection<?> elements = elementsOf(container);
    if (elements == null) {
      throw new IllegalStateException(container.getClass().getName() + " is not a container");
    }
    return elements;
  }

  /** Returns the comparator of a sorted set or map, or null for any other value. */
  public static @Nullable Comparator<?> comparatorOf(Object value) {
    if (value instanceof SortedSet<?> it) {
      return toStandardComparator(it.comparator());
    } else if (value instanceof SortedMap<?, ?> it) {
      return toStandardComparator(it.comparator());
    }
    return value instanceof scala.collection.SortedOps<?, ?> it ? it.ordering() : null;
  }

  /**
   * Returns the JDK's comparator for the natural order or its reverse in place of null and of
   * Guava's and Kotlin's equivalents. Other comparators are returned unchanged.
   */
  private static Comparator<?> toStandardComparator(@Nullable Comparator<?> comparator) {
    if (comparator == null) {
      return Comparator.naturalOrder();
    }
    return switch (comparator.getClass().getName()) {
      case "com.google.common.collect.NaturalOrdering",
          "kotlin.comparisons.NaturalOrderComparator" ->
          Comparator.naturalOrder();
      case "com.google.common.collect.ReverseNaturalOrdering",
          "kotlin.comparisons.ReverseOrderComparator" ->
          Comparator.reverseOrder();
      default -> comparator;
    };
  }

  /**
   * Returns the spliterator of a view such as {@code unmodifiableSet}, which is the only way to
   * learn the order of the collection behind it.
   */
  public static Spliterator<?> spliteratorOfView(Object value) {
    Object keys = value instanceof Map<?, ?> map ? map.keySet() : value;
    if (keys instanceof Set<?> set
        && value.getClass().getName().startsWith("java.util.Collections$Unmodifiable")) {
      return set.spliterator();
    }
    return Spliterators.emptySpliterator();
  }

  /**
   * Returns whether a rebuilt container iterates over the same element or key instances in order.
   */
  public static boolean iteratesInOrder(Object container, Collection<?> elements) {
    boolean isMap = isMap(container.getClass());
    Iterator<?> expected = elements.iterator();
    for (Object actual : requireElementsOf(container)) {
      Object expectedElement = expected.next();
      boolean isSameInstance =
          isMap
              ? ((Map.Entry<?, ?>) actual).getKey() == ((Map.Entry<?, ?>) expectedElement).getKey()
              : actual == expectedElement;
      if (!isSameInstance) {
        return false;
      }
    }
    return true;
  }
}
