package io.tidemark.machines.internal.codec.schema;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.pcollections.PBag;
import scala.collection.immutable.ListMap;
import scala.collection.immutable.ListSet;
import scala.runtime.Statics;

/**
 * Protects a node from hash flooding, by rejecting a set or map in a client's request if building
 * it would take more than linear time. A hash table compares each key with all keys that have the
 * same hash code, and a client can easily choose thousands of such keys.
 *
 * <p>At most 128 keys of a collection may share a hash code. If those keys contain sets or maps
 * with collisions of their own, the product of the outer and inner counts must stay within that
 * limit, because comparing two sets looks up each element of one in the other. Sorted collections
 * are exempt, and so are the JDK's hash tables with keys such as strings, which they keep in a
 * search tree when they collide. Inside a colliding key, the collisions of such a table do count,
 * because a lookup in that tree is far more expensive than an ordinary one.
 */
public final class HashCollisionLimit {
  private static final int MAX_COLLISIONS = 128;

  /**
   * The key classes for which the JDK's hash tables keep collisions in a search tree, provided that
   * all keys have the same class.
   */
  private static final Set<Class<?>> COMPARABLE_KEY_CLASSES =
      Set.of(String.class, Integer.class, Long.class, Double.class, UUID.class);

  private HashCollisionLimit() {}

  /**
   * Throws if building a container from these elements would compare too many colliding keys.
   *
   * @param container the class of the collection or map that is to be built
   * @param elements for a map, its entries
   */
  public static void check(Class<?> container, Collection<?> elements) {
    if (ContainerType.isMap(container)) {
      elements.forEach(entry -> checkEntry((Map.Entry<?, ?>) entry));
    }
    if (keepsCollisionsInTree(container, elements)) {
      return;
    }
    Collection<?> stored =
        PBag.class.isAssignableFrom(container) ? withoutAdjacentDuplicates(elements) : elements;
    for (List<Object> group : collisionsIn(container, stored)) {
      if (group.size() > MAX_COLLISIONS
          || group.size() * maxComparisonCost(group) > MAX_COLLISIONS) {
        throw new CodecException(
            "a %s would compare each of its keys with over %s others, because %s; use a list or a sorted collection",
            container.getSimpleName(),
            MAX_COLLISIONS,
            isLinkedList(container) ? "it is a linked list" : "their hash codes collide");
      }
    }
  }

  /**
   * Rejects a null value whose key is expensive to compare. A map's {@code equals} looks such a key
   * up twice, so nested entries take exponential time even without a collision.
   */
  private static void checkEntry(Map.Entry<?, ?> entry) {
    if (entry.getValue() == null && comparisonCost(entry) > MAX_COLLISIONS) {
      throw new CodecException(
          "a map has a null value whose key is too expensive to compare; use a simpler key");
    }
  }

  /**
   * Returns a bag's (multiset's) elements without adjacent duplicates, which the bag stores under
   * one key and which therefore are not collisions.
   */
  private static List<Object> withoutAdjacentDuplicates(Collection<?> bag) {
    List<Object> keys = new ArrayList<>();
    Object previous = null;
    for (Object element : bag) {
      if (keys.isEmpty()
          || Objects.hashCode(element) != Objects.hashCode(previous)
          || comparisonCost(element) > 1
          || !Objects.equals(element, previous)) {
        keys.add(element);
      }
      previous = element;
    }
    return keys;
  }

  private static boolean isLinkedList(Class<?> container) {
    return container == ListSet.class || container == ListMap.class;
  }

  /**
   * Returns whether the container is an unsorted set, bag or map, which finds keys with {@code
   * equals}.
   */
  private static boolean comparesKeysForEquality(Class<?> container) {
    return (ContainerType.isMap(container)
            || Set.class.isAssignableFrom(container)
            || PBag.class.isAssignableFrom(container)
            || scala.collection.Set.class.isAssignableFrom(container))
        && !SortedSet.class.isAssignableFrom(container)
        && !SortedMap.class.isAssignableFrom(container)
        && !scala.collection.SortedOps.class.isAssignableFrom(container);
  }

  /**
   * Returns the groups of keys that the container can only tell apart by calling {@code equals}.
   */
  private static List<List<Object>> collisionsIn(Class<?> container, Collection<?> elements) {
    if (elements.size() < 2 || !comparesKeysForEquality(container)) {
      return List.of();
    }
    List<Object> keys = keysOf(container, elements);
    if (isLinkedList(container)) {
      return List.of(keys);
    }
    List<List<Object>> groups = new ArrayList<>();
    addCollisionGroups(keys, Objects::hashCode, groups);
    if (container.getName().startsWith("scala.")) {
      // Scala hashes numbers differently, and its maps are built from one of the JDK's maps.
      addCollisionGroups(keys, Statics::anyHash, groups);
    }
    return groups;
  }

  private static List<Object> keysOf(Class<?> container, Collection<?> elements) {
    boolean isMap = ContainerType.isMap(container);
    List<Object> keys = new ArrayList<>(elements.size());
    elements.forEach(it -> keys.add(isMap ? ((Map.Entry<?, ?>) it).getKey() : it));
    return keys;
  }

  /**
   * Returns whether this is a JDK hash table that can sort these keys, so that collisions stay
   * cheap.
   */
  private static boolean keepsCollisionsInTree(Class<?> container, Collection<?> elements) {
    if (elements.isEmpty()
        || !container.getPackageName().equals("java.util")
        || !comparesKeysForEquality(container)) {
      return false;
    }
    List<Object> keys = keysOf(container, elements);
    Object first = keys.get(0);
    return first != null
        && COMPARABLE_KEY_CLASSES.contains(first.getClass())
        && keys.stream().allMatch(first.getClass()::isInstance);
  }

  /** Adds each group of two or more keys with the same hash code to {@code groups}. */
  private static void addCollisionGroups(
      List<Object> keys, ToIntFunction<Object> hash, List<List<Object>> groups) {
    // Each entry has a hash code in its upper half, and the key's index in its lower half.
    long[] sorted = new long[keys.size()];
    Arrays.setAll(sorted, i -> ((long) hash.applyAsInt(keys.get(i)) << Integer.SIZE) | i);
    Arrays.sort(sorted);
    int from = 0;
    for (int to = 1; to <= sorted.length; to++) {
      if (to == sorted.length || (sorted[to] >> Integer.SIZE) != (sorted[from] >> Integer.SIZE)) {
        if (to - from > 1) {
          groups.add(Arrays.stream(sorted, from, to).mapToObj(it -> keys.get((int) it)).toList());
        }
        from = to;
      }
    }
  }

  /**
   * Returns the highest {@linkplain #comparisonCost comparison cost} of the values, capped just
   * above the limit so that products cannot overflow.
   */
  private static long maxComparisonCost(Collection<?> values) {
    long maxCost = 1;
    for (Object value : values) {
      maxCost = Math.max(maxCost, comparisonCost(value));
    }
    return Math.min(maxCost, MAX_COLLISIONS + 1);
  }

  /**
   * Returns how often one call of the value's {@code equals} may visit the same part of the value.
   */
  private static long comparisonCost(@Nullable Object value) {
    if (value == null || ScalarFormat.ALL.containsKey(value.getClass())) {
      return 1;
    }
    if (value instanceof Map.Entry<?, ?> entry) {
      // The equals method of a map looks up a key twice if its value is null.
      return entry.getValue() == null
          ? 2 * comparisonCost(entry.getKey())
          : Math.max(comparisonCost(entry.getKey()), comparisonCost(entry.getValue()));
    }
    Class<?> type = TypeIntrospection.storedClassOf(value);
    Collection<?> elements = ContainerType.elementsOf(value);
    if (elements != null) {
      return maxComparisonCost(elements)
          * collisionsIn(type, elements).stream().mapToInt(List::size).max().orElse(1);
    }
    long maxCost = 1;
    if (!StructuralHash.isOpaque(type)) {
      for (Field field : TypeIntrospection.fieldsOf(type)) {
        maxCost = Math.max(maxCost, comparisonCost(TypeIntrospection.readField(field, value)));
      }
    }
    return maxCost;
  }
}
