package io.tidemark.machines.internal.codec.schema;

import static io.tidemark.machines.internal.codec.schema.ContainerType.Order.INSERTED;
import static io.tidemark.machines.internal.codec.schema.ContainerType.Order.NONE;
import static io.tidemark.machines.internal.codec.schema.ContainerType.Order.SORTED;

import io.tidemark.machines.internal.codec.schema.ContainerType.Content;
import java.util.List;
import java.util.Objects;
import scala.Option;
import scala.Tuple2;
import scala.collection.IterableOnce;
import scala.collection.immutable.ArraySeq;
import scala.collection.immutable.HashMap;
import scala.collection.immutable.HashSet;
import scala.collection.immutable.ListMap;
import scala.collection.immutable.ListSet;
import scala.collection.immutable.Map;
import scala.collection.immutable.Queue;
import scala.collection.immutable.Set;
import scala.collection.immutable.TreeMap;
import scala.collection.immutable.TreeSet;
import scala.collection.immutable.Vector;
import scala.collection.immutable.VectorMap;
import scala.jdk.javaapi.CollectionConverters;
import scala.math.Ordering;

/**
 * Lists the immutable Scala collections and orderings that the state machines' JSON codec supports,
 * with a factory to rebuild each collection. They need no extra dependency, because Akka already
 * brings the Scala library.
 */
final class ScalaContainerTypes {
  /** The size up to which Scala's default sets and maps keep the order of insertion. */
  private static final int MAX_ORDERED_SIZE = 4;

  static final List<ContainerType> ALL =
      List.of(
          new ContainerType(
              scala.collection.immutable.List.class,
              INSERTED,
              it -> elements(it).iterator().toList()),
          new ContainerType(Vector.class, INSERTED, it -> elements(it).iterator().toVector()),
          new ContainerType(Set.class, NONE, it -> Set.from(elements(it))),
          new ContainerType(Map.class, NONE, it -> Map.from(pairs(it))),
          new ContainerType(HashSet.class, NONE, it -> HashSet.from(elements(it))),
          new ContainerType(HashMap.class, NONE, it -> HashMap.from(pairs(it))),
          new ContainerType(ListSet.class, INSERTED, it -> ListSet.from(elements(it))),
          new ContainerType(ListMap.class, INSERTED, it -> ListMap.from(pairs(it))),
          new ContainerType(VectorMap.class, INSERTED, it -> VectorMap.from(pairs(it))),
          new ContainerType(
              TreeSet.class,
              SORTED,
              it -> scala.collection.immutable.TreeSet$.MODULE$.from(elements(it), ordering(it))),
          new ContainerType(
              TreeMap.class,
              SORTED,
              it -> scala.collection.immutable.TreeMap$.MODULE$.from(pairs(it), ordering(it))),
          new ContainerType(Queue.class, INSERTED, it -> Queue.from(elements(it))),
          new ContainerType(
              ArraySeq.class, INSERTED, it -> ArraySeq.unsafeWrapArray(it.elements().toArray())),
          new ContainerType(Option.class, INSERTED, it -> elements(it).iterator().nextOption()));

  static final java.util.Map<String, Ordering<?>> ORDERINGS =
      java.util.Map.of(
          "Int", Ordering.Int$.MODULE$,
          "Long", Ordering.Long$.MODULE$,
          "Char", Ordering.Char$.MODULE$,
          "Double", Ordering.DeprecatedDoubleOrdering$.MODULE$,
          "String", Ordering.String$.MODULE$,
          "BigInt", Ordering.BigInt$.MODULE$,
          "BigDecimal", Ordering.BigDecimal$.MODULE$);

  private ScalaContainerTypes() {}

  /**
   * Returns the class in {@link #ALL} as which the value is stored, or else the value's own class.
   */
  static Class<?> classOf(Object value) {
    for (ContainerType container : ALL) {
      if (!container.type().isInterface() && container.type().isInstance(value)) {
        return container.type();
      }
    }
    // Exclude maps with a default value and sets with a custom order, which cannot be rebuilt from
    // their elements alone.
    if (value instanceof Set<?> set && ContainerType.comparatorOf(set) == null) {
      boolean defaultSetKeepsOrder =
          set.size() <= MAX_ORDERED_SIZE
              || Set.from(set.iterator()).iterator().sameElements(set.iterator());
      return defaultSetKeepsOrder ? Set.class : set.getClass();
    }
    boolean isPlain = value.getClass().getName().startsWith("scala.collection.immutable.Map$");
    return isPlain && !(value instanceof Map.WithDefault) ? Map.class : value.getClass();
  }

  private static IterableOnce<Object> elements(Content content) {
    return CollectionConverters.asScala(content.elements());
  }

  private static IterableOnce<Tuple2<Object, Object>> pairs(Content content) {
    return CollectionConverters.asScala(content.asMap());
  }

  private static Ordering<Object> ordering(Content content) {
    return (Ordering<Object>) Objects.requireNonNull(content.comparator(), "its ordering");
  }
}
