package io.tidemark.machines.internal.reflect;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;
import scala.collection.immutable.MapNode;
import scala.collection.immutable.RedBlackTree;
import scala.collection.immutable.SetNode;
import scala.collection.immutable.Vector;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Takes collections apart for {@code CollectionDifference}. No library tells which nodes two
 * versions of a persistent collection share, so this class knows the trees of PCollections and of
 * Scala's immutable collections. If a library's fields are inaccessible or have changed, its
 * collections count as unknown.
 */
final class CollectionParts {
  /** An entry of a map, or an element, which is then the key. */
  record Item(@Nullable Object key, @Nullable Object value) {}

  /** A node of a persistent collection's tree. */
  interface Node {
    /** Returns the library's object, which is the same in all versions that share the node. */
    Object identity();

    /** Returns a number that is at least that of each child, such as the size or the height. */
    int rank();

    /** Passes on the node's children, and the items that the node itself holds. */
    void open(Consumer<Node> children, Consumer<Item> items);
  }

  private static final class UnknownStructureException extends RuntimeException {
    UnknownStructureException() {
      super(null, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
    }
  }

  private static final ClassValue<Map<String, Field>> ACCESSIBLE_FIELDS =
      new ClassValue<>() {
        @Override
        protected Map<String, Field> computeValue(Class<?> type) {
          Map<String, Field> fields = new HashMap<>();
          for (Field field : type.getDeclaredFields()) {
            if (field.trySetAccessible()) {
              fields.put(field.getName(), field);
            }
          }
          return fields;
        }
      };

  private CollectionParts() {}

  static boolean isMap(@Nullable Object collection) {
    return collection instanceof Map || collection instanceof scala.collection.Map;
  }

  /** Returns whether a handler must copy the whole collection in order to change it. */
  static boolean isCopiedOnChange(Object collection) {
    String name = collection.getClass().getName();
    return collection instanceof Object[]
        || name.startsWith("java.")
        || name.startsWith("com.google.common.collect.")
        || name.startsWith("scala.collection.mutable.")
        || name.startsWith("scala.collection.immutable.ArraySeq");
  }

  static boolean isLargerThan(@Nullable Object collection, int size) {
    return switch (collection) {
      case Map<?, ?> map -> map.size() > size;
      case Collection<?> elements -> elements.size() > size;
      case scala.collection.Iterable<?> elements -> elements.sizeCompare(size) > 0;
      case null, default -> false;
    };
  }

  /** Iterates a collection through its public interface. Null has no items. */
  static Iterator<Item> itemsOf(@Nullable Object collection) {
    return switch (collection) {
      case Map<?, ?> map -> mapped(map.entrySet().iterator(), CollectionParts::entry);
      case Collection<?> elements -> mapped(elements.iterator(), CollectionParts::element);
      case Object[] array -> itemsOf(Arrays.asList(array));
      case scala.collection.Iterable<?> elements ->
          mapped(
              CollectionConverters.asJava(elements.iterator()),
              isMap(elements) ? CollectionParts::entry : CollectionParts::element);
      case null, default -> Collections.emptyIterator();
    };
  }

  private static Iterator<Item> mapped(
      Iterator<?> source, Function<@Nullable Object, Item> toItem) {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return source.hasNext();
      }

      @Override
      public Item next() {
        return toItem.apply(source.next());
      }
    };
  }

  private static Item element(@Nullable Object element) {
    return new Item(element, null);
  }

  private static Item entry(@Nullable Object entry) {
    return switch (entry) {
      case Map.Entry<?, ?> it -> new Item(it.getKey(), it.getValue());
      case Tuple2<?, ?> it -> new Item(it._1(), it._2());
      case null, default -> throw new IllegalStateException("a map must consist of entries");
    };
  }

  /** Returns the nodes that hold all items, or null if the collection's structure is unknown. */
  static @Nullable List<Node> rootsOf(@Nullable Object collection) {
    try {
      return switch (collection) {
        case null -> null;
        case scala.collection.immutable.HashMap<?, ?> map -> List.of(new MapTrie(map.rootNode()));
        case scala.collection.immutable.HashSet<?> set -> List.of(new SetTrie(set.rootNode()));
        case scala.collection.immutable.TreeMap<?, ?> map -> redBlackRootOf(map, true);
        case scala.collection.immutable.TreeSet<?> set -> redBlackRootOf(set, false);
        case Vector<?> vector -> slicesOf(vector);
        default -> rootsOfPCollection(collection);
      };
    } catch (UnknownStructureException e) {
      return null;
    }
  }

  /** Finds the nodes by reflection, because PCollections keeps their classes to itself. */
  private static @Nullable List<Node> rootsOfPCollection(Object collection) {
    return switch (collection.getClass().getName()) {
      case "org.pcollections.HashPMap" ->
          treeAt(collection, bucketOf(CollectionParts::entry), "intMap", "root");
      case "org.pcollections.MapPSet" ->
          treeAt(collection, bucketOf(it -> element(entry(it).key())), "map", "intMap", "root");
      case "org.pcollections.TreePVector" ->
          treeAt(collection, valueAs(CollectionParts::element), "map", "root");
      case "org.pcollections.TreePMap" ->
          treeAt(collection, (node, items) -> items.accept(entry(node)), "tree");
      case "org.pcollections.TreePSet" ->
          treeAt(collection, (node, items) -> items.accept(element(entry(node).key())), "tree");
      case "org.pcollections.OrderedPMap" ->
          treeAt(collection, valueAs(CollectionParts::entry), "entries", "tree");
      case "org.pcollections.OrderedPSet" ->
          treeAt(collection, valueAs(CollectionParts::element), "elements", "tree");
      case "org.pcollections.ConsPStack" -> List.of(stackOf(collection));
      case "org.pcollections.AmortizedPQueue" ->
          List.of(stackOf(follow(collection, "front")), stackOf(follow(collection, "back")));
      default -> null;
    };
  }

  private static BiConsumer<Object, Consumer<Item>> valueAs(
      Function<@Nullable Object, Item> toItem) {
    return (node, items) -> items.accept(toItem.apply(read(node, "value")));
  }

  /** In a hash tree, a node's value lists the entries whose keys have the same hash code. */
  private static BiConsumer<Object, Consumer<Item>> bucketOf(
      Function<@Nullable Object, Item> toItem) {
    return (node, items) ->
        ((Iterable<?>) follow(node, "value")).forEach(it -> items.accept(toItem.apply(it)));
  }

  private static List<Node> treeAt(
      Object collection, BiConsumer<Object, Consumer<Item>> itemsOfNode, String... fields) {
    Object root = follow(collection, fields);
    requireFields(root, List.of("size", "value", "left", "right"));
    return List.of(new BinaryTree(root, itemsOfNode));
  }

  private static Node stackOf(Object stack) {
    requireFields(stack, List.of("size", "first", "rest"));
    return new Stack(stack);
  }

  private static List<Node> redBlackRootOf(Object collection, boolean isMap) {
    return read(collection, "tree") instanceof RedBlackTree.Tree<?, ?> root
        ? List.of(new RedBlack(root, isMap))
        : List.of();
  }

  private static List<Node> slicesOf(Vector<?> vector) {
    List<Node> slices = new ArrayList<>();
    int count = vector.vectorSliceCount();
    for (int i = 0; i < count; i++) {
      // The slices at both ends hold elements, and each step inwards adds a level of arrays.
      slices.add(new Slice(vector.vectorSlice(i), Math.min(i, count - 1 - i)));
    }
    return slices;
  }

  private static void requireFields(Object node, List<String> names) {
    if (!ACCESSIBLE_FIELDS.get(node.getClass()).keySet().containsAll(names)) {
      throw new UnknownStructureException();
    }
  }

  private static Object follow(Object start, String... fields) {
    Object reached = start;
    for (String field : fields) {
      reached = read(reached, field);
      if (reached == null) {
        throw new UnknownStructureException();
      }
    }
    return reached;
  }

  private static @Nullable Object read(Object owner, String name) {
    Field field = ACCESSIBLE_FIELDS.get(owner.getClass()).get(name);
    if (field == null) {
      throw new UnknownStructureException();
    }
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  private static int sizeOf(Object node) {
    return (Integer) follow(node, "size");
  }

  private record BinaryTree(
      Object identity, int rank, BiConsumer<Object, Consumer<Item>> itemsOfNode) implements Node {
    BinaryTree(Object node, BiConsumer<Object, Consumer<Item>> itemsOfNode) {
      this(node, sizeOf(node), itemsOfNode);
    }

    @Override
    public void open(Consumer<Node> children, Consumer<Item> items) {
      if (rank > 0) {
        itemsOfNode.accept(identity, items);
        children.accept(new BinaryTree(follow(identity, "left"), itemsOfNode));
        children.accept(new BinaryTree(follow(identity, "right"), itemsOfNode));
      }
    }
  }

  private record Stack(Object identity, int rank) implements Node {
    Stack(Object node) {
      this(node, sizeOf(node));
    }

    @Override
    public void open(Consumer<Node> children, Consumer<Item> items) {
      if (rank > 0) {
        items.accept(element(read(identity, "first")));
        children.accept(new Stack(follow(identity, "rest")));
      }
    }
  }

  private record MapTrie(MapNode<?, ?> identity) implements Node {
    @Override
    public int rank() {
      return identity.size();
    }

    @Override
    public void open(Consumer<Node> children, Consumer<Item> items) {
      for (int i = 0; i < identity.payloadArity(); i++) {
        items.accept(new Item(identity.getKey(i), identity.getValue(i)));
      }
      for (int i = 0; i < identity.nodeArity(); i++) {
        children.accept(new MapTrie(identity.getNode(i)));
      }
    }
  }

  private record SetTrie(SetNode<?> identity) implements Node {
    @Override
    public int rank() {
      return identity.size();
    }

    @Override
    public void open(Consumer<Node> children, Consumer<Item> items) {
      for (int i = 0; i < identity.payloadArity(); i++) {
        items.accept(element(identity.getPayload(i)));
      }
      for (int i = 0; i < identity.nodeArity(); i++) {
        children.accept(new SetTrie(identity.getNode(i)));
      }
    }
  }

  private record RedBlack(RedBlackTree.Tree<?, ?> identity, boolean isMap) implements Node {
    @Override
    public int rank() {
      return identity.count();
    }

    @Override
    public void open(Consumer<Node> children, Consumer<Item> items) {
      items.accept(new Item(identity.key(), isMap ? identity.value() : null));
      if (identity.left() != null) {
        children.accept(new RedBlack(identity.left(), isMap));
      }
      if (identity.right() != null) {
        children.accept(new RedBlack(identity.right(), isMap));
      }
    }
  }

  /** An array in a Scala vector, which holds elements if its rank is 0, and otherwise arrays. */
  private record Slice(Object identity, int rank) implements Node {
    @Override
    public void open(Consumer<Node> children, Consumer<Item> items) {
      for (Object part : (Object[]) identity) {
        if (rank == 0) {
          items.accept(element(part));
        } else {
          children.accept(new Slice(part, rank - 1));
        }
      }
    }
  }
}
