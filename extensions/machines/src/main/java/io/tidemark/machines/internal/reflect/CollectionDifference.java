package io.tidemark.machines.internal.reflect;

import io.tidemark.machines.internal.reflect.CollectionParts.Item;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the elements or entries by which two versions of a collection differ, at about the cost
 * that the event handler had to make the second version. A persistent collection shares most of its
 * nodes with its predecessor, so only the other nodes are opened. A collection of the JDK has been
 * copied, so it is iterated.
 *
 * <p>Invariant: the first version without {@link #removed} and with {@link #added} has the contents
 * of the second. Objects are compared by identity, so an equal element can be in both lists.
 */
final class CollectionDifference {
  /** An item that only one version has so far, or has more often. */
  private static final class Surplus {
    private final Item item;
    private final int position;
    private int count;

    /** The same key with the other version's value. */
    private @Nullable Surplus counterpart;

    Surplus(Item item, int position, int count) {
      this.item = item;
      this.position = position;
      this.count = count;
    }
  }

  private static final int REMOVED = -1;
  private static final int ADDED = 1;

  /**
   * The size up to which a collection from an unknown library is iterated. It may be persistent,
   * and each command would then cost time in proportion to its size.
   */
  private static final int MAX_UNKNOWN_SIZE = 1_024;

  private final WorkBudget budget;
  private final IdentityHashMap<@Nullable Object, Surplus> surplusByKey = new IdentityHashMap<>();
  private int itemCount;

  private CollectionDifference(WorkBudget budget) {
    this.budget = budget;
  }

  /**
   * Compares two maps, or two other collections. Null stands for an empty collection.
   *
   * @throws WorkBudget.ExceededException if that costs too much
   */
  static CollectionDifference between(
      @Nullable Object before, @Nullable Object after, WorkBudget budget) {
    CollectionDifference difference = new CollectionDifference(budget);
    List<CollectionParts.Node> oldRoots = CollectionParts.rootsOf(before);
    List<CollectionParts.Node> newRoots = CollectionParts.rootsOf(after);
    if (oldRoots != null && newRoots != null) {
      difference.compareNodes(oldRoots, newRoots);
    } else if (before instanceof scala.collection.immutable.List<?> oldList
        && after instanceof scala.collection.immutable.List<?> newList) {
      difference.compareLinkedLists(oldList, newList);
    } else if (before instanceof scala.collection.immutable.Queue<?> oldQueue
        && after instanceof scala.collection.immutable.Queue<?> newQueue) {
      difference.compareLinkedLists(oldQueue.in(), newQueue.in());
      difference.compareLinkedLists(oldQueue.out(), newQueue.out());
    } else {
      difference.compareItems(before, after);
    }
    return difference;
  }

  List<Item> removed() {
    return itemsWithSign(REMOVED);
  }

  List<Item> added() {
    return itemsWithSign(ADDED);
  }

  private List<Item> itemsWithSign(int sign) {
    List<Surplus> found = new ArrayList<>();
    for (Surplus first : surplusByKey.values()) {
      for (Surplus surplus = first; surplus != null; surplus = surplus.counterpart) {
        for (int i = 0; i < sign * surplus.count; i++) {
          budget.spend();
          found.add(surplus);
        }
      }
    }
    // Identity hash codes differ in each run, and must not decide whether the budget is enough.
    found.sort(Comparator.comparingInt(it -> it.position));
    return found.stream().map(it -> it.item).toList();
  }

  /**
   * Opens the nodes that only one version has. The largest come first, so that a shared node has
   * been reached in both versions before its turn, even if a rotation has changed its depth.
   */
  private void compareNodes(
      List<CollectionParts.Node> oldRoots, List<CollectionParts.Node> newRoots) {
    Queue<CollectionParts.Node> largestFirst =
        new PriorityQueue<>(Comparator.comparingInt(CollectionParts.Node::rank).reversed());
    IdentityHashMap<Object, Integer> signs = new IdentityHashMap<>();
    oldRoots.forEach(it -> reach(it, REMOVED, signs, largestFirst));
    newRoots.forEach(it -> reach(it, ADDED, signs, largestFirst));
    while (!largestFirst.isEmpty()) {
      CollectionParts.Node node = largestFirst.remove();
      Integer sign = signs.remove(node.identity());
      if (sign != null && sign != 0) {
        budget.spend();
        node.open(child -> reach(child, sign, signs, largestFirst), item -> count(item, sign));
      }
    }
  }

  private static void reach(
      CollectionParts.Node node,
      int sign,
      IdentityHashMap<Object, Integer> signs,
      Queue<CollectionParts.Node> largestFirst) {
    signs.merge(node.identity(), sign, Integer::sum);
    largestFirst.add(node);
  }

  /** Compares the parts before the common tail. Such a list knows its size only by counting. */
  private void compareLinkedLists(
      scala.collection.immutable.List<?> before, scala.collection.immutable.List<?> after) {
    Object commonTail = findCommonTail(before, after);
    for (var rest = before; rest != commonTail; rest = tailOf(rest)) {
      count(new Item(rest.head(), null), REMOVED);
    }
    for (var rest = after; rest != commonTail; rest = tailOf(rest)) {
      count(new Item(rest.head(), null), ADDED);
    }
  }

  private Object findCommonTail(
      scala.collection.immutable.List<?> before, scala.collection.immutable.List<?> after) {
    Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    var oldRest = before;
    var newRest = after;
    while (!oldRest.isEmpty() || !newRest.isEmpty()) {
      budget.spend();
      if (!oldRest.isEmpty() && !seen.add(oldRest)) {
        return oldRest;
      }
      if (!newRest.isEmpty() && !seen.add(newRest)) {
        return newRest;
      }
      oldRest = tailOf(oldRest);
      newRest = tailOf(newRest);
    }
    return oldRest;
  }

  private static scala.collection.immutable.List<?> tailOf(
      scala.collection.immutable.List<?> list) {
    return list.isEmpty() ? list : (scala.collection.immutable.List<?>) list.tail();
  }

  /** Iterates both versions side by side, in which most items of a copy cancel out at once. */
  private void compareItems(@Nullable Object before, @Nullable Object after) {
    boolean isCopy =
        before != null
            && after != null
            && (CollectionParts.isCopiedOnChange(before)
                || CollectionParts.isCopiedOnChange(after));
    boolean isUnknown =
        before != null && after != null && !isCopy && before.getClass() == after.getClass();
    if (isUnknown && CollectionParts.isLargerThan(after, MAX_UNKNOWN_SIZE)) {
      throw new WorkBudget.ExceededException();
    }
    Iterator<Item> oldItems = CollectionParts.itemsOf(before);
    Iterator<Item> newItems = CollectionParts.itemsOf(after);
    while (oldItems.hasNext() || newItems.hasNext()) {
      Item oldItem = oldItems.hasNext() ? oldItems.next() : null;
      Item newItem = newItems.hasNext() ? newItems.next() : null;
      // The handler has paid for a copy, but not for the items that it has only dropped.
      if (!isCopy || newItem == null || oldItem == null) {
        budget.spend();
      }
      if (oldItem != null && newItem != null && isSame(oldItem, newItem)) {
        continue;
      }
      if (oldItem != null) {
        count(oldItem, REMOVED);
      }
      if (newItem != null) {
        count(newItem, ADDED);
      }
    }
  }

  private static boolean isSame(Item one, Item other) {
    return one.key() == other.key() && one.value() == other.value();
  }

  private void count(Item item, int sign) {
    Surplus surplus = surplusByKey.get(item.key());
    if (surplus == null) {
      surplusByKey.put(item.key(), new Surplus(item, itemCount++, sign));
      return;
    }
    for (Surplus same = surplus; same != null; same = same.counterpart) {
      if (isSame(same.item, item)) {
        same.count += sign;
        if (surplus.count == 0 && surplus.counterpart == null) {
          surplusByKey.remove(item.key());
        }
        return;
      }
    }
    Surplus otherValue = new Surplus(item, itemCount++, sign);
    otherValue.counterpart = surplus;
    surplusByKey.put(item.key(), otherValue);
  }
}
