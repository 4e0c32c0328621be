package org.apache.kafka.common.utils.internals;

import java.util.AbstractCollection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection.Element;
import org.jspecify.annotations.Nullable;

/**
 * Replaces Kafka's class of the same name in this module's shaded copy of {@code kafka-clients}.
 * Kafka's generated messages use it for lists whose entries have a key, such as topics by name.
 *
 * <p>The original is a hash table, so a client could stall the network thread by sending keys with
 * equal hash codes. This version appends entries to a list in constant time, and builds an index
 * only at the first lookup.
 *
 * @param <E> the type of the entries, whose hash code covers only their key
 */
public class ImplicitLinkedHashMultiCollection<E extends Element> extends AbstractCollection<E> {
  private final List<E> entries = new ArrayList<>();

  /** The entries by hash code, or null if the next lookup has to build this index. */
  private volatile @Nullable Map<Integer, List<E>> byHash;

  public ImplicitLinkedHashMultiCollection() {}

  /**
   * Creates an empty collection.
   *
   * @param declaredSize ignored, so that a client cannot cause a huge allocation by declaring a
   *     large size
   */
  public ImplicitLinkedHashMultiCollection(int declaredSize) {}

  public ImplicitLinkedHashMultiCollection(Iterator<E> first) {
    first.forEachRemaining(entries::add);
  }

  @Override
  public final boolean add(E entry) {
    Map<Integer, List<E>> index = byHash;
    if (index != null) {
      put(entry, index);
    }
    return entries.add(entry);
  }

  public final void mustAdd(E entry) {
    add(entry);
  }

  private void put(E entry, Map<Integer, List<E>> index) {
    index.computeIfAbsent(entry.hashCode(), hash -> new ArrayList<>(1)).add(entry);
  }

  private Stream<E> withKey(Object key) {
    Map<Integer, List<E>> index = byHash;
    if (index == null) {
      index = new HashMap<>();
      for (E entry : entries) {
        put(entry, index);
      }
      byHash = index;
    }
    return index.getOrDefault(key.hashCode(), List.of()).stream()
        .filter(it -> it.elementKeysAreEqual(key));
  }

  /** Returns the first entry with the same key, or null if there is none. */
  public final @Nullable E find(E key) {
    return withKey(key).findFirst().orElse(null);
  }

  public final List<E> findAll(E key) {
    return withKey(key).toList();
  }

  @Override
  public final boolean contains(Object key) {
    return key != null && withKey(key).findAny().isPresent();
  }

  @Override
  public final Iterator<E> iterator() {
    Iterator<E> all = entries.iterator();
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return all.hasNext();
      }

      @Override
      public E next() {
        return all.next();
      }

      @Override
      public void remove() {
        all.remove();
        byHash = null;
      }
    };
  }

  @Override
  public final int size() {
    return entries.size();
  }

  public final List<E> valuesList() {
    return Collections.unmodifiableList(entries);
  }

  public final Set<E> valuesSet() {
    return new LinkedHashSet<>(entries);
  }

  public final void sort(Comparator<E> order) {
    entries.sort(order);
    byHash = null;
  }

  @Override
  public final boolean equals(Object other) {
    return other instanceof ImplicitLinkedHashMultiCollection<?> that
        && entries.equals(that.entries);
  }

  @Override
  public final int hashCode() {
    return entries.hashCode();
  }
}
