package io.tidemark.machines.internal.codec.schema;

import io.tidemark.machines.internal.reflect.ValueConverters;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Spliterator;
import org.jspecify.annotations.Nullable;

/**
 * Compares two of an application's objects deeply, field by field, for example to verify that a
 * state survives serialization or matches the leader's snapshot. {@code equals} is not sufficient
 * for that, because a class may not override it, and because it ignores the iteration order of sets
 * and maps, on which handlers can depend.
 */
public final class StructuralEquality {
  private enum Mode {
    /** Collections may have different classes. Their order counts if both keep one. */
    CONTENT,

    /** Like {@link #CONTENT}, but the order of sets and maps never counts. */
    ANY_ORDER,

    /** The second value is a copy, and must also keep each order that the first one keeps. */
    COPY,

    /** Collections must have the same classes, too. */
    CLASSES
  }

  public static final StructuralEquality CONTENT =
      new StructuralEquality(Mode.CONTENT, ValueConverters.NONE);
  public static final StructuralEquality ANY_ORDER =
      new StructuralEquality(Mode.ANY_ORDER, ValueConverters.NONE);
  public static final StructuralEquality CLASSES =
      new StructuralEquality(Mode.CLASSES, ValueConverters.NONE);
  private static final StructuralEquality COPY =
      new StructuralEquality(Mode.COPY, ValueConverters.NONE);

  private final Mode mode;
  private final ValueConverters converters;
  private final StructuralHash hashes;

  private StructuralEquality(Mode mode, ValueConverters converters) {
    this.mode = mode;
    this.converters = converters;
    this.hashes = new StructuralHash(converters);
  }

  /**
   * Returns the same kind of comparison, except that values with one of these converters are
   * compared with {@code equals} or by their stored form, rather than by their fields.
   */
  public StructuralEquality withConverters(ValueConverters converters) {
    return new StructuralEquality(mode, converters);
  }

  /**
   * Returns whether two values have the same content, even if their collections' classes differ.
   */
  public static boolean same(@Nullable Object one, @Nullable Object other) {
    return CONTENT.areEqual(one, other);
  }

  /**
   * Throws unless a deserialized copy has the same content and iteration order as the original.
   *
   * @param remedy the advice with which the error message ends
   */
  public static void requireExactCopy(Object value, Object copy, String remedy) {
    if (!COPY.areEqual(value, copy)) {
      throw new CodecException(
          "The serializer changes %s%s; %s",
          value.getClass().getSimpleName(), describeChangedFields(value, copy), remedy);
    }
  }

  private static String describeChangedFields(Object value, @Nullable Object copy) {
    Class<?> type = value.getClass();
    if (copy == null || copy.getClass() != type || TypeIntrospection.isPlatformClass(type)) {
      return "";
    }
    List<String> names =
        TypeIntrospection.fieldsOf(type).stream()
            .filter(Field::trySetAccessible)
            .filter(
                it ->
                    !COPY.areEqual(
                        TypeIntrospection.readField(it, value),
                        TypeIntrospection.readField(it, copy)))
            .map(Field::getName)
            .toList();
    return names.isEmpty() ? "" : " in the fields " + names;
  }

  /** Returns whether two values are deeply equal, by this instance's rules for collections. */
  public boolean areEqual(@Nullable Object one, @Nullable Object other) {
    if (one == other || one == null || other == null) {
      return one == other;
    }
    if (one instanceof Long
        || one instanceof Integer
        || one instanceof String
        || one instanceof Enum) {
      return one.equals(other);
    }
    if (converters.isOpaque(one)) {
      return convertedValuesEqual(one, other);
    }
    Class<?> type = TypeIntrospection.storedClassOf(one);
    boolean isSameClass = type == TypeIntrospection.storedClassOf(other);
    ScalarFormat scalar = ScalarFormat.ALL.get(type);
    if (scalar != null) {
      return isSameClass
          && Objects.deepEquals(one, other)
          && (type != scala.math.BigDecimal.class || one.toString().equals(other.toString()));
    }
    Collection<?> elements = one instanceof Record ? null : ContainerType.elementsOf(one);
    if (elements != null) {
      return (isSameClass || mode != Mode.CLASSES) && containersEqual(one, elements, other);
    }
    if (StructuralHash.isOpaque(type)) {
      return one.equals(other);
    }
    return isSameClass
        && fieldsEqual(TypeIntrospection.fieldsOf(type), one, other)
        && (one instanceof Record || transientFieldsEqual(type, one, other));
  }

  /**
   * Compares values that have a converter. It prefers {@code equals}, because equal values can have
   * different stored forms, for example if those list the entries of a hash table.
   */
  private boolean convertedValuesEqual(Object one, Object other) {
    if (OpaqueClasses.hasEquals(one.getClass())) {
      return one.equals(other);
    }
    return one.getClass() == other.getClass()
        && areEqual(converters.contentsOf(one), converters.contentsOf(other));
  }

  /**
   * Compares transient fields through {@code equals}. Without that method, {@link #CLASSES} assumes
   * a difference, because a false match would let the codec omit data.
   */
  private boolean transientFieldsEqual(Class<?> type, Object one, Object other) {
    return !OpaqueClasses.hasTransientFields(type)
        || (OpaqueClasses.hasEquals(type) ? one.equals(other) : mode != Mode.CLASSES);
  }

  private boolean fieldsEqual(List<Field> fields, Object one, Object other) {
    for (Field field : fields) {
      if (!areEqual(
          TypeIntrospection.readField(field, one), TypeIntrospection.readField(field, other))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Compares two collections, maps, arrays or optionals, in order if both keep an order.
   *
   * @param elements the elements of {@code one}
   */
  private boolean containersEqual(Object one, Collection<?> elements, Object other) {
    Collection<?> otherElements = ContainerType.elementsOf(other);
    boolean isMap = ContainerType.isMap(one.getClass());
    if (otherElements == null
        || elements.size() != otherElements.size()
        || isMap != ContainerType.isMap(other.getClass())
        || ContainerType.isSet(one) != ContainerType.isSet(other)) {
      return false;
    }
    boolean isOrdered = keepsOrder(one) && keepsOrder(other);
    if (isOrdered && !haveSameComparatorClass(one, other)) {
      return false;
    }
    // A serializer must not turn an ordered collection into an unordered one.
    if (!isOrdered && mode == Mode.COPY && keepsOrder(one)) {
      return false;
    }
    Iterator<?> otherIterator = otherElements.iterator();
    for (Iterator<?> iterator = elements.iterator(); iterator.hasNext(); ) {
      Object element = iterator.next();
      Object counterpart = otherIterator.next();
      if (!elementsEqual(element, counterpart, isMap)) {
        // Comparing the earlier elements again would double the time at each level of nesting.
        return !isOrdered
            && equalInAnyOrder(
                restOf(element, iterator), restOf(counterpart, otherIterator), isMap);
      }
    }
    return true;
  }

  /**
   * Compares the collections' comparators by class, because a comparator may not implement {@code
   * equals}. The caller compares the order of the elements.
   */
  private static boolean haveSameComparatorClass(Object one, Object other) {
    Comparator<?> first = ContainerType.comparatorOf(one);
    Comparator<?> second = ContainerType.comparatorOf(other);
    if (first == null || second == null) {
      return first == second;
    }
    return first.getClass() == second.getClass();
  }

  /** Returns whether a container's iteration order counts in this comparison. */
  private boolean keepsOrder(Object value) {
    if (mode == Mode.ANY_ORDER
        && (ContainerType.isSet(value) || ContainerType.isMap(value.getClass()))) {
      return false;
    }
    // An ordered unmodifiable view counts as ordered only when checking a serializer's copy,
    // because the JSON codec itself restores unordered sets as such views.
    if (mode == Mode.COPY
        && ContainerType.spliteratorOfView(value).hasCharacteristics(Spliterator.ORDERED)) {
      return true;
    }
    ContainerType container = ContainerTypes.of(value);
    if (container != null) {
      return container.order() != ContainerType.Order.NONE;
    }
    return ContainerType.comparatorOf(value) != null
        || (!ContainerType.isSet(value) && !ContainerType.isMap(value.getClass()));
  }

  private boolean elementsEqual(Object one, Object other, boolean isMap) {
    return areEqual(keyOf(one, isMap), keyOf(other, isMap))
        && (!isMap
            || areEqual(((Map.Entry<?, ?>) one).getValue(), ((Map.Entry<?, ?>) other).getValue()));
  }

  private static Object keyOf(Object element, boolean isMap) {
    return isMap ? ((Map.Entry<?, ?>) element).getKey() : element;
  }

  /** Returns a list of {@code first} followed by the iterator's remaining elements. */
  private static List<Object> restOf(Object first, Iterator<?> following) {
    List<Object> rest = new ArrayList<>();
    rest.add(first);
    following.forEachRemaining(rest::add);
    return rest;
  }

  /**
   * Returns whether two lists of the same size have equal elements in any order. Their first
   * elements are known to differ, and are not compared again.
   */
  private boolean equalInAnyOrder(List<?> elements, List<?> otherElements, boolean isMap) {
    Map<Long, List<Object>> unmatchedByHash = new HashMap<>();
    for (Object element : otherElements) {
      unmatchedByHash
          .computeIfAbsent(hashes.hashElement(element, isMap), it -> new ArrayList<>(1))
          .add(element);
    }
    for (Object element : elements) {
      List<Object> candidates =
          unmatchedByHash.getOrDefault(hashes.hashElement(element, isMap), List.of());
      int index = candidates.size() - 1;
      while (index >= 0
          && ((element == elements.get(0) && candidates.get(index) == otherElements.get(0))
              || !elementsEqual(element, candidates.get(index), isMap))) {
        index--;
      }
      if (index < 0) {
        return false;
      }
      candidates.remove(index);
    }
    return true;
  }
}
