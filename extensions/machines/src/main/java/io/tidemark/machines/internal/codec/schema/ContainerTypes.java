package io.tidemark.machines.internal.codec.schema;

import static io.tidemark.machines.internal.codec.schema.ContainerType.Order.INSERTED;
import static io.tidemark.machines.internal.codec.schema.ContainerType.Order.NONE;
import static io.tidemark.machines.internal.codec.schema.ContainerType.Order.SORTED;

import io.tidemark.machines.internal.codec.schema.ContainerType.Content;
import java.lang.reflect.Array;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.AmortizedPQueue;
import org.pcollections.ConsPStack;
import org.pcollections.HashPMap;
import org.pcollections.HashTreePBag;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.IntTreePMap;
import org.pcollections.MapPBag;
import org.pcollections.MapPSet;
import org.pcollections.OrderedPMap;
import org.pcollections.OrderedPSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;
import org.pcollections.TreePVector;

/**
 * The catalog of collection, map, optional and comparator classes that the state machines' JSON
 * codec can rebuild. A replica that restores a snapshot must get collections that behave like the
 * leader's, so each supported class has an explicit factory here.
 */
@SuppressWarnings({"unchecked", "rawtypes", "JdkObsolete"}) // Applications use these classes.
public final class ContainerTypes {
  /**
   * The supported containers. JSON without a class tag is read as the first entry that fits the
   * declared type. Reordering this list therefore changes the storage format.
   */
  public static final List<ContainerType> ALL =
      Stream.concat(
              Stream.of(
                  new ContainerType(
                      List.class, INSERTED, it -> Collections.unmodifiableList(it.elements())),
                  new ContainerType(
                      Set.class,
                      NONE,
                      it -> Collections.unmodifiableSet(new LinkedHashSet<>(it.elements()))),
                  new ContainerType(Map.class, NONE, it -> Collections.unmodifiableMap(it.asMap())),
                  new ContainerType(
                      NavigableSet.class,
                      SORTED,
                      it -> Collections.unmodifiableNavigableSet(createTreeSet(it))),
                  new ContainerType(
                      NavigableMap.class,
                      SORTED,
                      it -> Collections.unmodifiableNavigableMap(createTreeMap(it))),
                  new ContainerType(
                      Collection.class,
                      INSERTED,
                      it -> Collections.unmodifiableCollection(it.elements())),
                  new ContainerType(
                      ArrayList.class, INSERTED, it -> new ArrayList<>(it.elements())),
                  new ContainerType(
                      ArrayDeque.class, INSERTED, it -> new ArrayDeque<>(it.elements())),
                  new ContainerType(
                      LinkedList.class, INSERTED, it -> new LinkedList<>(it.elements())),
                  new ContainerType(
                      HashSet.class,
                      NONE,
                      it ->
                          createHashTable(
                              it,
                              n -> it.addTo(new HashSet<>(n)),
                              () -> new LinkedHashSet<>(it.elements()))),
                  new ContainerType(
                      HashMap.class,
                      NONE,
                      it -> createHashTable(it, n -> it.putInto(new HashMap<>(n)), it::asMap)),
                  new ContainerType(
                      LinkedHashSet.class, INSERTED, it -> new LinkedHashSet<>(it.elements())),
                  new ContainerType(LinkedHashMap.class, INSERTED, Content::asMap),
                  new ContainerType(TreeSet.class, SORTED, ContainerTypes::createTreeSet),
                  new ContainerType(TreeMap.class, SORTED, ContainerTypes::createTreeMap),
                  new ContainerType(
                      EnumSet.class,
                      NONE,
                      it -> it.addTo((Set) EnumSet.noneOf((Class) it.elementClass()))),
                  new ContainerType(
                      EnumMap.class, NONE, it -> it.putInto((Map) new EnumMap(it.elementClass()))),
                  new ContainerType(
                      Optional.class, INSERTED, it -> it.elements().stream().findFirst()),
                  new ContainerType(
                      OptionalInt.class,
                      INSERTED,
                      it -> it.elements().stream().mapToInt(n -> (int) n).findFirst()),
                  new ContainerType(
                      OptionalLong.class,
                      INSERTED,
                      it -> it.elements().stream().mapToLong(n -> (long) n).findFirst()),
                  new ContainerType(
                      OptionalDouble.class,
                      INSERTED,
                      it -> it.elements().stream().mapToDouble(n -> (double) n).findFirst()),
                  new ContainerType(
                      TreePVector.class, INSERTED, it -> TreePVector.from(it.elements())),
                  new ContainerType(
                      ConsPStack.class,
                      INSERTED,
                      it -> ConsPStack.empty().plusAll(it.reversed().elements())),
                  new ContainerType(
                      AmortizedPQueue.class,
                      INSERTED,
                      it -> AmortizedPQueue.empty().plusAll(it.elements())),
                  // These classes put the newest of colliding keys first, so inserting in reverse
                  // restores the stored order.
                  new ContainerType(
                      HashPMap.class, NONE, it -> HashTreePMap.from(it.reversed().asMap())),
                  new ContainerType(
                      MapPSet.class, NONE, it -> HashTreePSet.from(it.reversed().elements())),
                  new ContainerType(
                      MapPBag.class, NONE, it -> HashTreePBag.from(it.reversed().elements())),
                  new ContainerType(
                      OrderedPSet.class, INSERTED, it -> OrderedPSet.from(it.elements())),
                  new ContainerType(
                      OrderedPMap.class, INSERTED, it -> OrderedPMap.from(it.asMap())),
                  new ContainerType(
                      IntTreePMap.class, INSERTED, it -> IntTreePMap.from((Map) it.asMap())),
                  new ContainerType(
                      TreePSet.class, SORTED, it -> TreePSet.fromSortedSet(createTreeSet(it))),
                  new ContainerType(
                      TreePMap.class, SORTED, it -> TreePMap.fromSortedMap(createTreeMap(it)))),
              ScalaContainerTypes.ALL.stream())
          .toList();

  private static final Map<Class<?>, ContainerType> BY_CLASS =
      ALL.stream().collect(Collectors.toMap(ContainerType::type, it -> it));

  /**
   * Maps a library's private collection class, such as that of a view, to its public interface, and
   * any other class to itself. Such collections are restored as unmodifiable ones.
   */
  private static final ClassValue<Class<?>> PUBLIC_CLASSES =
      new ClassValue<>() {
        @Override
        protected Class<?> computeValue(Class<?> type) {
          boolean isPrivate =
              Modifier.isPublic(type.getModifiers())
                  ? type.getName().matches("kotlin[.]collections[.](Empty|builders[.]).*")
                  : type.getPackageName().matches("java[.]util|org[.]pcollections");
          return isPrivate ? interfaceOf(type) : type;
        }
      };

  /**
   * The supported comparators by stored name. The natural order is the default and needs no name.
   */
  public static final Map<String, Comparator<?>> COMPARATORS = comparators();

  private ContainerTypes() {}

  /**
   * Returns the standard collection type that a class implements, or the class itself if there is
   * none.
   */
  private static Class<?> interfaceOf(Class<?> type) {
    if (EnumSet.class.isAssignableFrom(type)) {
      return EnumSet.class;
    } else if (Set.class.isAssignableFrom(type)) {
      return SortedSet.class.isAssignableFrom(type) ? NavigableSet.class : Set.class;
    } else if (Map.class.isAssignableFrom(type)) {
      return SortedMap.class.isAssignableFrom(type) ? NavigableMap.class : Map.class;
    } else if (List.class.isAssignableFrom(type)) {
      return List.class;
    }
    return Collection.class.isAssignableFrom(type) ? Collection.class : type;
  }

  /**
   * Returns the unmodifiable container that replaces another library's list, set or map. Returns
   * null for other values, such as a priority queue, which no replacement would be equal to.
   */
  public static @Nullable ContainerType substituteFor(Object value) {
    Class<?> type = interfaceOf(value.getClass());
    return type == Collection.class || value instanceof IdentityHashMap ? null : BY_CLASS.get(type);
  }

  private static Map<String, Comparator<?>> comparators() {
    Map<String, Comparator<?>> byName = new HashMap<>();
    byName.put("reverse", Comparator.reverseOrder());
    byName.put("ignoreCase", String.CASE_INSENSITIVE_ORDER);
    byName.put("ignoreCase.reverse", String.CASE_INSENSITIVE_ORDER.reversed());
    byName.putAll(ScalaContainerTypes.ORDERINGS);
    ScalaContainerTypes.ORDERINGS.forEach(
        (name, it) -> byName.put(name + ".reverse", it.reverse()));
    return Map.copyOf(byName);
  }

  /**
   * Returns the container type as which a value is stored, or null if it is not a supported
   * container.
   */
  public static @Nullable ContainerType of(Object value) {
    return BY_CLASS.get(
        value instanceof scala.collection.IterableOnce
            ? ScalaContainerTypes.classOf(value)
            : PUBLIC_CLASSES.get(value.getClass()));
  }

  /** Returns the containers that are assignable to the declared type, the default first. */
  public static List<ContainerType> assignableTo(Class<?> declared) {
    if (declared.isArray()) {
      return List.of(new ContainerType(declared, INSERTED, ContainerTypes::createArray));
    }
    return ALL.stream()
        .filter(
            it ->
                declared.isAssignableFrom(it.type())
                    && ContainerType.isMap(declared) == ContainerType.isMap(it.type()))
        .toList();
  }

  private static Object createArray(Content content) {
    Object array = Array.newInstance(content.elementClass(), content.elements().size());
    for (int i = 0; i < content.elements().size(); i++) {
      Array.set(array, i, content.elements().get(i));
    }
    return array;
  }

  private static NavigableSet<Object> createTreeSet(Content content) {
    return content.addTo(new TreeSet<>(content.comparator()));
  }

  private static NavigableMap<Object, Object> createTreeMap(Content content) {
    return content.putInto(new TreeMap<>(content.comparator()));
  }

  /**
   * Rebuilds a hash table with the stored iteration order. That order depends on the unknown
   * capacity and, for enums, on the JVM. If no likely capacity reproduces it, the linked subclass
   * is used.
   */
  private static Object createHashTable(
      Content content, IntFunction<Object> withCapacity, Supplier<Object> linkedFallback) {
    Object defaultTable = withCapacity.apply(16);
    if (ContainerType.iteratesInOrder(defaultTable, content.elements())) {
      return defaultTable;
    }
    // Limit the capacity, or a small input could allocate a huge table.
    int size = content.elements().size();
    int maxCapacity = Math.max(8 * size, (int) Math.min(64L * size, 1 << 16));
    for (int capacity = Integer.highestOneBit(size); capacity <= maxCapacity; capacity *= 2) {
      Object table = withCapacity.apply(capacity);
      if (ContainerType.iteratesInOrder(table, content.elements())) {
        return table;
      }
    }
    return linkedFallback.get();
  }
}
