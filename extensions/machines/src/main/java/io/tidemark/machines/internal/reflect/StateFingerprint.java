package io.tidemark.machines.internal.reflect;

import java.lang.reflect.Array;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Hashes the contents of a state machine's state, to detect nondeterministic event handlers and
 * states that are modified in place. The leader stores the hash with each event, and each replica
 * that applies the event compares it with the hash of its own state (M16). The algorithm is thus
 * part of the storage format and must not change. To bound the cost, the hash usually covers about
 * 64 values and sometimes 4,096, and a collection that exceeds this budget contributes only its
 * size. {@link StateChangeHash} covers what an event changes in such a state.
 *
 * <p>Invariant: equal contents give the same hash in every JVM, regardless of collection classes
 * and of the order of sets, maps and fields. Fields that are null, zero or empty do not contribute.
 */
public final class StateFingerprint implements ClassLayout.FieldVisitor {
  /**
   * The fingerprint of a state.
   *
   * @param isPartial whether the hash leaves out a part of the state
   */
  public record Result(int hash, boolean isPartial) {}

  /**
   * The larger budget applies below this number of events, and at each multiple of it. Longer
   * histories get snapshots, which replicas compare in full.
   */
  private static final int LARGE_BUDGET_INTERVAL = 64;

  private static final int LARGE_BUDGET = 4_096;
  private static final int DEFAULT_BUDGET = 64;
  private static final int BYTES_PER_VALUE = 16;
  private static final int MAX_DEPTH = 32;

  /** How many more values may be hashed. */
  private int budget;

  private int depth;

  /**
   * Whether the current value is stored with its class name, so that the name can be hashed. Other
   * classes can be renamed without raising the version, which must not change the hash.
   */
  private boolean hashesClassName = true;

  private boolean hasSkipped;

  private final ValueConverters converters;
  private final FormerClasses classes;

  private StateFingerprint(int maxValues, ValueConverters converters, FormerClasses classes) {
    this.classes = classes;
    budget = maxValues;
    this.converters = converters;
  }

  /** Returns the fingerprint of a state whose type has no converters. */
  public static int of(Object state, long eventCount) {
    return of(state, eventCount, ValueConverters.NONE);
  }

  /**
   * Returns the fingerprint of a state.
   *
   * @param eventCount the number of events applied to the state machine, which selects the budget
   */
  public static int of(Object state, long eventCount, ValueConverters converters) {
    return of(state, eventCount, converters, FormerClasses.CURRENT);
  }

  /** Returns the fingerprint that a version with the given classes computed for the same state. */
  public static int of(
      Object state, long eventCount, ValueConverters converters, FormerClasses classes) {
    return new StateFingerprint(budgetAfter(eventCount), converters, classes).visit(state);
  }

  /** Hashes one element of a collection, with the smaller budget. */
  static int ofElement(
      @Nullable Object element,
      boolean hashesClassName,
      ValueConverters converters,
      FormerClasses classes) {
    return new StateFingerprint(DEFAULT_BUDGET, converters, classes)
        .visitField(element, hashesClassName);
  }

  private static int budgetAfter(long eventCount) {
    boolean usesLargeBudget =
        eventCount < LARGE_BUDGET_INTERVAL || eventCount % LARGE_BUDGET_INTERVAL == 0;
    return usesLargeBudget ? LARGE_BUDGET : DEFAULT_BUDGET;
  }

  /** Returns whether the fingerprint leaves out a part of the state even with the larger budget. */
  public static boolean isPartial(Object state, ValueConverters converters) {
    return compute(state, 0, converters).isPartial();
  }

  /** Returns the fingerprint after this number of events, and whether it covers the whole state. */
  public static Result compute(Object state, long eventCount, ValueConverters converters) {
    StateFingerprint fingerprint =
        new StateFingerprint(budgetAfter(eventCount), converters, FormerClasses.CURRENT);
    int hash = fingerprint.visit(state);
    return new Result(hash, fingerprint.hasSkipped);
  }

  /** Records that a part of the state is left out, and returns its size as its hash. */
  private int skipValue(int size) {
    hasSkipped = true;
    return size;
  }

  /**
   * Charges one value to the budget, or returns false if the budget or the depth limit is reached.
   */
  private boolean tryConsumeBudget() {
    if (budget <= 0 || depth == MAX_DEPTH) {
      hasSkipped = true;
      return false;
    }
    budget--;
    return true;
  }

  /** Hashes a value and charges it to the budget. Returns 0 if it is null or must be left out. */
  private int visit(@Nullable Object value) {
    if (!tryConsumeBudget()) {
      return 0;
    }
    depth++;
    int hash = value == null ? 0 : hashOf(classes.valueOf(value));
    depth--;
    return hash;
  }

  private static int hashInstant(Instant time) {
    return mix(time.getEpochSecond()) + time.getNano();
  }

  /**
   * Hashes only the instant and the zone ID, because the offset and local time can change when a
   * JDK update brings new time zone rules.
   */
  private static int hashZonedDateTime(ZonedDateTime time) {
    return hashInstant(time.toInstant()) + time.getZone().getId().hashCode();
  }

  /**
   * Hashes a value's contents. Strings and integers come first, because looking up their class
   * layout costs more than hashing them.
   */
  private int hashOf(Object value) {
    if (value instanceof String text) {
      return text.hashCode();
    } else if (value instanceof Long number) {
      return hashLong(number);
    } else if (value instanceof Integer number) {
      return hashLong(number);
    }
    return hashByLayout(value);
  }

  private int hashByLayout(Object value) {
    if (converters.isOpaque(value)) {
      // Skip a value with a converter: its fields may be caches, and converting it may be slow.
      return skipValue(0);
    }
    ClassLayout layout = ClassLayout.of(value.getClass());
    return switch (layout.kind()) {
      case HIDDEN -> 0;
      case TEXT -> value.toString().hashCode();
      case NUMBER -> hashNumber((Number) value);
      case BOOLEAN -> (Boolean) value ? 1 : 0;
      case ENUM -> ((Enum<?>) value).name().hashCode();
      case INSTANT -> hashInstant((Instant) value);
      case ZONED -> hashZonedDateTime((ZonedDateTime) value);
      case DATE -> hashDate(value);
      case OPTIONAL -> visit(((Optional<?>) value).orElse(null));
      case REFERENCE -> visit(((AtomicReference<?>) value).get());
      case BUFFER -> ((ByteBuffer) value).remaining();
      case ARRAY -> hashArray(value);
      case COLLECTION -> hashCollection((Collection<?>) value);
      case MAP -> hashMap((Map<?, ?>) value);
      case ENTRY -> hashEntry((Map.Entry<?, ?>) value);
      case SCALA_COLLECTION -> hashScalaCollection((scala.collection.Iterable<?>) value);
      case PRODUCT -> hashProduct((scala.Product) value, layout);
      case FIELDS -> hashFields(value, classes.layoutOf(value.getClass(), layout));
    };
  }

  /** Hashes an int or long without boxing, with the same result as {@link #hashNumber}. */
  private static int hashLong(long value) {
    return mix(value + Double.doubleToRawLongBits((double) value));
  }

  private static int hashNumber(Number value) {
    return mix(value.longValue() + Double.doubleToLongBits(value.doubleValue()));
  }

  @SuppressWarnings("JavaUtilDate") // The application's state may contain a java.util.Date.
  private static int hashDate(Object value) {
    return mix(((java.util.Date) value).getTime());
  }

  private int hashArray(Object array) {
    int length = Array.getLength(array);
    if (array instanceof byte[] bytes && length / BYTES_PER_VALUE <= budget) {
      budget -= length / BYTES_PER_VALUE;
      return Arrays.hashCode(bytes) - 1;
    }
    if (length > budget) {
      return skipValue(length);
    }
    return hashElements(
        IntStream.range(0, length).mapToObj(i -> Array.get(array, i)).iterator(), length, true);
  }

  private int hashCollection(Collection<?> elements) {
    int size = elements.size();
    if (size > budget) {
      return skipValue(size);
    }
    return hashElements(
        elements.iterator(), size, elements instanceof List || elements instanceof Deque);
  }

  private int hashMap(Map<?, ?> map) {
    return map.size() > budget
        ? skipValue(map.size())
        : hashElements(map.entrySet().iterator(), map.size(), false);
  }

  private int hashEntry(Map.Entry<?, ?> entry) {
    return mix(visit(entry.getKey())) + visit(entry.getValue());
  }

  private int hashScalaCollection(scala.collection.Iterable<?> elements) {
    if (elements.sizeCompare(budget) > 0) {
      // Do not use a sequence's size, which takes linear time to compute for a linked list.
      return skipValue(elements instanceof scala.collection.immutable.Seq ? 1 : elements.size());
    }
    return hashElements(
        CollectionConverters.asJava(elements.iterator()),
        elements.size(),
        elements instanceof scala.collection.Seq);
  }

  /**
   * Hashes the elements of a collection. Each gets an equal share of the budget, so that iteration
   * order cannot affect which values are hashed.
   */
  private int hashElements(Iterator<?> elements, int size, boolean isOrdered) {
    int remainingBudget = budget;
    int budgetPerElement = budget / Math.max(1, size);
    int hash = size;
    while (elements.hasNext()) {
      budget = budgetPerElement;
      if (isOrdered) {
        hash *= 31;
      }
      hash += mix(visit(elements.next()));
      remainingBudget -= budgetPerElement - budget;
    }
    budget = remainingBudget;
    return hash;
  }

  /** Hashes a Scala case class by its constructor parameters, which excludes its lazy values. */
  private int hashProduct(scala.Product value, ClassLayout layout) {
    // For the elements of an option or tuple, the enclosing field's declaration decides whether
    // class names are stored.
    boolean wrapsSealedType = hashesClassName && value.getClass().getName().startsWith("scala.");
    int hash =
        hashesClassName || value instanceof scala.util.Either || classes.hadNoFields(value)
            ? classes.nameOf(value.getClass(), value.productPrefix()).hashCode()
            : 0;
    for (int i = 0; i < value.productArity(); i++) {
      String name = value.productElementName(i);
      String hashedName = classes.fieldNameOf(value.getClass(), name);
      if (hashedName != null) {
        hash +=
            combineNameAndValue(
                hashedName.hashCode(),
                visitField(
                    value.productElement(i), wrapsSealedType || layout.fieldHoldsSealedType(name)));
      }
    }
    return hash;
  }

  private int hashFields(Object value, ClassLayout layout) {
    int nameHash =
        (hashesClassName || layout.fields().isEmpty()) && value instanceof Record
            ? classes.nameOf(value.getClass(), value.getClass().getSimpleName()).hashCode()
            : 0;
    return nameHash + (int) layout.fieldLoop().run(this, value);
  }

  @Override
  public long visitIntegerField(ClassLayout.FieldLayout field, long value) {
    return tryConsumeBudget() ? combineNameAndValue(field.nameHash(), hashLong(value)) : 0;
  }

  @Override
  public long visitOtherField(ClassLayout.FieldLayout field, @Nullable Object value) {
    return combineNameAndValue(field.nameHash(), visitField(value, field.holdsSealedType()));
  }

  /** Hashes a field's value, including class names if the field's type mentions a sealed type. */
  private int visitField(@Nullable Object value, boolean holdsSealedType) {
    boolean previous = hashesClassName;
    hashesClassName = holdsSealedType;
    int hash = visit(value);
    hashesClassName = previous;
    return hash;
  }

  private static int combineNameAndValue(int nameHash, int valueHash) {
    return mix(valueHash * (2L * nameHash + 1));
  }

  /**
   * Scrambles 64 bits into a 32-bit hash. Zero maps to zero, so that fields with default values do
   * not affect the fingerprint.
   */
  private static int mix(long value) {
    long spread = (value ^ (value >>> 32)) * 0x9E3779B97F4A7C15L;
    return (int) (((spread ^ (spread >>> 29)) * 0x9E3779B97F4A7C15L) >>> 32);
  }
}
