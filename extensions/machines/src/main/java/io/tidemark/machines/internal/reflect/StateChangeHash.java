package io.tidemark.machines.internal.reflect;

import akka.util.ByteString;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Hashes what an event has changed in a state that is too large for its {@link StateFingerprint}.
 * The leader stores this hash with the event, so a changed event handler is noticed even if it only
 * changes one of a million balances, and even after a crash (M16). The algorithm is thus part of
 * the storage format and must not change.
 *
 * <p>Think of a state as a sum with one term for each value, which hashes the value together with
 * its path, such as {@code balances["anna"].cents}. The result is the sum after the event minus the
 * sum before it. Objects that both states share cancel out and are never visited, so the cost
 * depends on the size of the change, and not on that of the state. A list's positions are not part
 * of the path, because removing the first element would change all the other terms. A second sum
 * has a term for the first element of each list, so that a reversed list, or an element that is
 * added at the other end, is noticed at a constant cost.
 *
 * <p>Invariant: the result depends only on the contents of the two states, and not on the classes
 * of their collections or on which objects they share. Those decide only whether there is a result.
 */
public final class StateChangeHash {
  /**
   * The hashes of one change. Either is missing if computing it would cost too much.
   *
   * @param order 16 bits that cover which elements begin the changed lists
   */
  public record Result(OptionalInt contents, OptionalInt order) {
    public static final Result NONE = new Result(OptionalInt.empty(), OptionalInt.empty());

    /** Returns whether a hash that both results have differs. */
    public boolean contradicts(Result other) {
      return differ(contents, other.contents) || differ(order, other.order);
    }

    private static boolean differ(OptionalInt one, OptionalInt other) {
      return one.isPresent() && other.isPresent() && !one.equals(other);
    }
  }

  private static final int MAX_STEPS = 1 << 18;
  private static final int MAX_DEPTH = 100;
  private static final int BYTES_PER_STEP = 16;

  private final ValueConverters converters;
  private final WorkBudget budget = new WorkBudget(MAX_STEPS);
  private final FormerClasses classes;
  private int depth;
  private long order;
  private boolean isOrderKnown = true;

  /** Whether the current value is stored with its class name, as in {@link StateFingerprint}. */
  private boolean hashesClassName = true;

  private StateChangeHash(ValueConverters converters, FormerClasses classes) {
    this.classes = classes;
    this.converters = converters;
  }

  /** Returns the hashes of the difference, as a version with the given classes computes them. */
  public static Result of(
      Object before, Object after, ValueConverters converters, FormerClasses classes) {
    try {
      StateChangeHash hasher = new StateChangeHash(converters, classes);
      long contents = hasher.change(1, before, after);
      return new Result(
          OptionalInt.of(Long.hashCode(contents)),
          hasher.isOrderKnown ? OptionalInt.of((short) hasher.order) : OptionalInt.empty());
    } catch (WorkBudget.ExceededException e) {
      return Result.NONE;
    }
  }

  /** Returns the terms of {@code after} minus those of {@code before}. Null has no terms. */
  private long change(long path, @Nullable Object before, @Nullable Object after) {
    if (before == after) {
      return 0;
    }
    return changeOfValue(
        path,
        before == null ? null : classes.valueOf(before),
        after == null ? null : classes.valueOf(after));
  }

  /** Returns the terms of a key or an entry, whose order is left out because its sign is open. */
  private long termsOf(long path, @Nullable Object value) {
    long previousOrder = order;
    long terms = change(path, null, value);
    order = previousOrder;
    return terms;
  }

  private long changeOfValue(long path, @Nullable Object before, @Nullable Object after) {
    Object either = after == null ? before : after;
    if (before == after || either == null) {
      return 0;
    }
    if (before != null && after != null && !areComparable(before, after)) {
      return changeOfValue(path, before, null) + changeOfValue(path, null, after);
    }
    budget.spend();
    if (converters.isOpaque(either)) {
      return 0;
    }
    if (++depth > MAX_DEPTH) {
      throw new WorkBudget.ExceededException();
    }
    ClassLayout layout = ClassLayout.of(either.getClass());
    long hash =
        switch (layout.kind()) {
          case HIDDEN, BUFFER -> 0;
          case TEXT, NUMBER, BOOLEAN, ENUM, INSTANT, ZONED, DATE ->
              scalarTerm(path, after) - scalarTerm(path, before);
          case OPTIONAL, REFERENCE -> change(path, contentOf(before), contentOf(after));
          case ENTRY -> entryTerms(path, after) - entryTerms(path, before);
          case ARRAY, COLLECTION, MAP, SCALA_COLLECTION ->
              isHashedAsOneValue(either)
                  ? scalarTerm(path, after) - scalarTerm(path, before)
                  : changeOfElements(path, before, after);
          case PRODUCT -> changeOfProduct(path, either, before, after, layout);
          case FIELDS ->
              changeOfFields(
                  path,
                  either,
                  before,
                  after,
                  classes.layoutOf(either.getClass(), layout).fields());
        };
    depth--;
    return hash;
  }

  /** Returns whether two values can be compared part by part. */
  private boolean areComparable(Object before, Object after) {
    if (before.getClass() == after.getClass()) {
      return true;
    }
    ClassLayout.Kind kind = ClassLayout.of(before.getClass()).kind();
    boolean isCollection =
        kind == ClassLayout.Kind.COLLECTION
            || kind == ClassLayout.Kind.MAP
            || kind == ClassLayout.Kind.SCALA_COLLECTION;
    return isCollection
        && !isHashedAsOneValue(before)
        && !isHashedAsOneValue(after)
        && kind == ClassLayout.of(after.getClass()).kind()
        && CollectionParts.isMap(before) == CollectionParts.isMap(after)
        && !converters.isOpaque(before)
        && !converters.isOpaque(after);
  }

  private static boolean isHashedAsOneValue(Object sequence) {
    Class<?> type = sequence.getClass();
    return sequence instanceof ByteString || (type.isArray() && type.componentType().isPrimitive());
  }

  /**
   * Charges the budget, because appending to a byte string copies nothing, but hashing reads all.
   */
  private int hashBytes(ByteString bytes) {
    budget.spend(bytes.size() / BYTES_PER_STEP);
    return Arrays.hashCode(bytes.toArrayUnsafe()) - 1;
  }

  private long scalarTerm(long path, @Nullable Object value) {
    int hash =
        switch (value) {
          case null -> 0;
          case ByteString bytes -> hashBytes(bytes);
          case byte[] array -> Arrays.hashCode(array) - 1;
          case short[] array -> Arrays.hashCode(array) - 1;
          case char[] array -> Arrays.hashCode(array) - 1;
          case int[] array -> Arrays.hashCode(array) - 1;
          case long[] array -> Arrays.hashCode(array) - 1;
          case float[] array -> Arrays.hashCode(array) - 1;
          case double[] array -> Arrays.hashCode(array) - 1;
          case boolean[] array -> Arrays.hashCode(array) - 1;
          default -> StateFingerprint.of(value, 0, converters);
        };
    // As in the fingerprint, a field that is null, zero or empty does not contribute.
    return hash == 0 ? 0 : extend(path, hash);
  }

  private static @Nullable Object contentOf(@Nullable Object wrapper) {
    return switch (wrapper) {
      case Optional<?> optional -> optional.orElse(null);
      case AtomicReference<?> reference -> reference.get();
      case null, default -> null;
    };
  }

  private long entryTerms(long path, @Nullable Object value) {
    return value instanceof Map.Entry<?, ?> entry
        ? termsOf(extend(path, 1), entry.getKey()) + termsOf(extend(path, 2), entry.getValue())
        : 0;
  }

  private long changeOfElements(long path, @Nullable Object before, @Nullable Object after) {
    CollectionDifference difference = CollectionDifference.between(before, after, budget);
    List<CollectionParts.Item> removed = difference.removed();
    List<CollectionParts.Item> added = difference.added();
    if (CollectionParts.isMap(after == null ? before : after)) {
      return changeOfEntries(path, removed, added);
    }
    hashFirstElements(path, before, after);
    long elementPath = extend(path, 0);
    long hash = (added.size() - removed.size()) * elementPath;
    // Any pairs give the same sum, but an element probably shares most with its replacement.
    for (int i = 0; i < Math.max(removed.size(), added.size()); i++) {
      hash +=
          change(
              elementPath,
              i < removed.size() ? removed.get(i).key() : null,
              i < added.size() ? added.get(i).key() : null);
    }
    return hash;
  }

  private void hashFirstElements(long path, @Nullable Object before, @Nullable Object after) {
    Object oldFirst = firstOf(before);
    Object newFirst = firstOf(after);
    if (oldFirst != newFirst) {
      order += orderTerm(path, newFirst) - orderTerm(path, oldFirst);
    }
  }

  private long orderTerm(long path, @Nullable Object first) {
    return extend(path, StateFingerprint.ofElement(first, hashesClassName, converters, classes));
  }

  /** Returns the first element of a sequence, or null if it is empty or no sequence. */
  private @Nullable Object firstOf(@Nullable Object collection) {
    return switch (collection) {
      case List<?> list -> list.isEmpty() ? null : list.get(0);
      case Deque<?> deque -> deque.peekFirst();
      case Object[] array -> array.length == 0 ? null : array[0];
      case scala.collection.immutable.Queue<?> _ -> {
        // Such a queue may have to walk through all its elements to find the first.
        isOrderKnown = false;
        yield null;
      }
      case scala.collection.Seq<?> sequence -> sequence.isEmpty() ? null : sequence.head();
      case null, default -> null;
    };
  }

  /** Compares the values of equal keys, which may be large collections with a small change. */
  private long changeOfEntries(
      long path, List<CollectionParts.Item> removed, List<CollectionParts.Item> added) {
    long hash = 0;
    Map<Long, CollectionParts.Item> removedByPath = new HashMap<>();
    for (CollectionParts.Item entry : removed) {
      long entryPath = extend(path, termsOf(1, entry.key()));
      hash -= entryPath;
      if (removedByPath.putIfAbsent(entryPath, entry) != null) {
        hash += change(entryPath, entry.value(), null);
      }
    }
    for (CollectionParts.Item entry : added) {
      long entryPath = extend(path, termsOf(1, entry.key()));
      CollectionParts.Item replaced = removedByPath.remove(entryPath);
      hash +=
          entryPath + change(entryPath, replaced == null ? null : replaced.value(), entry.value());
    }
    for (Map.Entry<Long, CollectionParts.Item> gone : removedByPath.entrySet()) {
      hash += change(gone.getKey(), gone.getValue().value(), null);
    }
    return hash;
  }

  private long changeOfProduct(
      long path,
      Object either,
      @Nullable Object before,
      @Nullable Object after,
      ClassLayout layout) {
    scala.Product product = (scala.Product) either;
    boolean wrapsSealedType = hashesClassName && either.getClass().getName().startsWith("scala.");
    boolean isNamed =
        hashesClassName || either instanceof scala.util.Either || classes.hadNoFields(product);
    long hash =
        isNamed
            ? changeOfName(
                path, classes.nameOf(either.getClass(), product.productPrefix()), before, after)
            : 0;
    for (int i = 0; i < product.productArity(); i++) {
      String name = product.productElementName(i);
      String hashedName = classes.fieldNameOf(either.getClass(), name);
      if (hashedName == null) {
        continue;
      }
      hash +=
          changeOfField(
              extend(path, hashedName.hashCode()),
              before instanceof scala.Product it ? it.productElement(i) : null,
              after instanceof scala.Product it ? it.productElement(i) : null,
              wrapsSealedType || layout.fieldHoldsSealedType(name));
    }
    return hash;
  }

  private long changeOfFields(
      long path,
      Object either,
      @Nullable Object before,
      @Nullable Object after,
      List<ClassLayout.FieldLayout> fields) {
    boolean isNamed = (hashesClassName || fields.isEmpty()) && either instanceof Record;
    Class<?> type = either.getClass();
    long hash =
        isNamed ? changeOfName(path, classes.nameOf(type, type.getSimpleName()), before, after) : 0;
    for (ClassLayout.FieldLayout field : fields) {
      hash +=
          changeOfField(
              extend(path, field.nameHash()),
              before == null ? null : field.read(before),
              after == null ? null : field.read(after),
              field.holdsSealedType());
    }
    return hash;
  }

  private static long changeOfName(
      long path, String className, @Nullable Object before, @Nullable Object after) {
    long term = extend(~path, className.hashCode());
    return (after == null ? 0 : term) - (before == null ? 0 : term);
  }

  private long changeOfField(
      long path, @Nullable Object before, @Nullable Object after, boolean holdsSealedType) {
    boolean previous = hashesClassName;
    hashesClassName = holdsSealedType;
    long hash = change(path, before, after);
    hashesClassName = previous;
    return hash;
  }

  /** Returns the hash of a path with one more step. */
  private static long extend(long path, long step) {
    long hash = (Long.rotateLeft(path, 23) + step + 1) * 0x9E3779B97F4A7C15L;
    hash = (hash ^ (hash >>> 31)) * 0x9E3779B97F4A7C15L;
    return hash ^ (hash >>> 29);
  }
}
