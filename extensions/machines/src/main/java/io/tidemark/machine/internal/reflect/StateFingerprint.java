package io.tidemark.machine.internal.reflect;

import org.jspecify.annotations.Nullable;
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
import scala.jdk.javaapi.CollectionConverters;

/**
 * Hashes the contents of a state machine's state, to detect nondeterministic event handlers and
 * states that are modified in place. The leader stores the hash with each event, and followers that
 * run the same version of the machine type ({@code MachineType.withVersion}) compare it with the
 * hash of their own state (M16). The algorithm is thus part of the storage format and must not
 * change. To bound the cost, the hash usually covers about 64 values and sometimes 4,096, and a
 * collection that exceeds this budget contributes only its size.
 *
 * <p>Invariant: equal contents give the same hash in every JVM, regardless of collection classes
 * and of the order of sets, maps and fields. Fields that are null, zero or empty do not contribute.
 */
public final class StateFingerprint {
  /**
   * The larger budget applies below this number of events, and at each multiple of it. Longer
   * histories get snapshots, which replicas compare in full.
   */
  private static final int THOROUGH_EVENTS = 64;

  private static final int THOROUGH_VALUES = 4_096;
  private static final int USUAL_VALUES = 64;
  private static final int BYTES_PER_VALUE = 16;
  private static final int MAX_DEPTH = 32;

  /** How many more values may be hashed. */
  private int budget;

  private int depth;

  /**
   * Whether the current value is stored with its class name, so that the name can be hashed. Other
   * classes can be renamed without raising the version, which must not change the hash.
   */
  private boolean isNamed = true;

  private boolean hasSkipped;

  private final ValueConverters converters;

  private StateFingerprint(int values, ValueConverters converters) {
    budget = values;
    this.converters = converters;
  }

  /** Returns the fingerprint of a state whose type has no converters. */
  public static int of(Object state, long events) {
    return of(state, events, ValueConverters.NONE);
  }

  /**
   * Returns the fingerprint of a state.
   *
   * @param events the number of events applied to the state machine, which selects the budget
   */
  public static int of(Object state, long events, ValueConverters converters) {
    boolean isThorough = events < THOROUGH_EVENTS || events % THOROUGH_EVENTS == 0;
    return new StateFingerprint(isThorough ? THOROUGH_VALUES : USUAL_VALUES, converters)
        .visit(state);
  }

  /** Returns whether the fingerprint leaves out a part of the state even with the larger budget. */
  public static boolean isPartial(Object state, ValueConverters converters) {
    StateFingerprint thorough = new StateFingerprint(THOROUGH_VALUES, converters);
    thorough.visit(state);
    return thorough.hasSkipped;
  }

  /** Records that a part of the state is left out, and returns its size as its hash. */
  private int skipped(int size) {
    hasSkipped = true;
    return size;
  }

  /** Charges one value to the budget, or returns false if the budget or the depth limit is reached. */
  private boolean takeValue() {
    if (budget <= 0 || depth == MAX_DEPTH) {
      hasSkipped = true;
      return false;
    }
    budget--;
    return true;
  }

  /** Hashes a value and charges it to the budget. Returns 0 if it is null or must be left out. */
  private int visit(@Nullable Object value) {
    if (!takeValue()) {
      return 0;
    }
    depth++;
    int hash = value == null ? 0 : hashOf(value);
    depth--;
    return hash;
  }

  private static int instant(Instant time) {
    return mix(time.getEpochSecond()) + time.getNano();
  }

  /**
   * Hashes only the instant and the zone ID, because the offset and local time can change when a
   * JDK update brings new time zone rules.
   */
  private static int zoned(ZonedDateTime time) {
    return instant(time.toInstant()) + time.getZone().getId().hashCode();
  }

  /** Hashes a value's contents. Strings and integers come first, because looking up their class layout costs more than hashing them. */
  private int hashOf(Object value) {
    if (value instanceof String text) {
      return text.hashCode();
    } else if (value instanceof Long number) {
      return whole(number);
    } else if (value instanceof Integer number) {
      return whole(number);
    }
    return hashByLayout(value);
  }

  private int hashByLayout(Object value) {
    if (converters.hides(value)) {
      // Skip a value with a converter: its fields may be caches, and converting it may be slow.
      return skipped(0);
    }
    ClassLayout layout = ClassLayout.of(value.getClass());
    return switch (layout.kind()) {
      case HIDDEN -> 0;
      case TEXT -> value.toString().hashCode();
      case NUMBER -> number((Number) value);
      case BOOLEAN -> (Boolean) value ? 1 : 0;
      case ENUM -> ((Enum<?>) value).name().hashCode();
      case INSTANT -> instant((Instant) value);
      case ZONED -> zoned((ZonedDateTime) value);
      case DATE -> date(value);
      case OPTIONAL -> visit(((Optional<?>) value).orElse(null));
      case REFERENCE -> visit(((AtomicReference<?>) value).get());
      case BUFFER -> ((ByteBuffer) value).remaining();
      case ARRAY -> array(value);
      case COLLECTION -> collection((Collection<?>) value);
      case MAP -> map((Map<?, ?>) value);
      case ENTRY -> entry((Map.Entry<?, ?>) value);
      case SCALA_COLLECTION -> scalaCollection((scala.collection.Iterable<?>) value);
      case PRODUCT -> product((scala.Product) value, layout);
      case FIELDS -> fields(value, layout.parts());
    };
  }

  /** Hashes an int or long without boxing, with the same result as {@link #number}. */
  private static int whole(long value) {
    return mix(value + Double.doubleToRawLongBits((double) value));
  }

  private static int number(Number value) {
    return mix(value.longValue() + Double.doubleToLongBits(value.doubleValue()));
  }

  @SuppressWarnings("JavaUtilDate") // The application's state may contain a java.util.Date.
  private static int date(Object value) {
    return mix(((java.util.Date) value).getTime());
  }

  private int array(Object array) {
    int length = Array.getLength(array);
    if (array instanceof byte[] bytes && length / BYTES_PER_VALUE <= budget) {
      budget -= length / BYTES_PER_VALUE;
      return Arrays.hashCode(bytes) - 1;
    }
    if (length > budget) { return skipped(length); }
return elements(
            IntStream.range(0, length).mapToObj(i -> Array.get(array, i)).iterator(), length, true);
  }

  private int collection(Collection<?> all) {
    int size = all.size();
    return size > budget
        ? skipped(size)
        : elements(all.iterator(), size, all instanceof List || all instanceof Deque);
  }

  private int map(Map<?, ?> map) {
    return map.size() > budget
        ? skipped(map.size())
        : elements(map.entrySet().iterator(), map.size(), false);
  }

  private int entry(Map.Entry<?, ?> entry) {
    return mix(visit(entry.getKey())) + visit(entry.getValue());
  }

  private int scalaCollection(scala.collection.Iterable<?> all) {
    if (all.sizeCompare(budget) > 0) {
      // Do not use a sequence's size, which takes linear time to compute for a linked list.
      return skipped(all instanceof scala.collection.immutable.Seq ? 1 : all.size());
    }
    return elements(
        CollectionConverters.asJava(all.iterator()),
        all.size(),
        all instanceof scala.collection.Seq);
  }

  /** Hashes the elements of a collection. Each gets an equal share of the budget, so that iteration order cannot affect which values are hashed. */
  private int elements(Iterator<?> all, int size, boolean isOrdered) {
    int rest = budget;
    int share = budget / Math.max(1, size);
    int hash = size;
    while (all.hasNext()) {
      budget = share;
      if (isOrdered) { hash *= 31; }
hash += mix(visit(all.next()));
      rest -= share - budget;
    }
    budget = rest;
    return hash;
  }

  /** Hashes a Scala case class by its constructor parameters, which excludes its lazy values. */
  private int product(scala.Product value, ClassLayout layout) {
    // For the elements of an option or tuple, the enclosing field's declaration decides whether
    // class names are stored.
    boolean wrapsCases = isNamed && value.getClass().getName().startsWith("scala.");
    int hash =
        isNamed || value instanceof scala.util.Either || value.productArity() == 0
            ? value.productPrefix().hashCode()
            : 0;
    for (int i = 0; i < value.productArity(); i++) {
      String name = value.productElementName(i);
      hash +=
          field(
              name.hashCode(),
              visitField(value.productElement(i), wrapsCases || layout.hasCasesIn(name)));
    }
    return hash;
  }

  private int fields(Object value, List<ClassLayout.Part> parts) {
    int hash =
        (isNamed || parts.isEmpty()) && value instanceof Record
            ? value.getClass().getSimpleName().hashCode()
            : 0;
    for (int i = 0; i < parts.size(); i++) {
      ClassLayout.Part part = parts.get(i);
      if (!part.isWhole()) {
        hash += field(part.nameHash(), visitField(part.in(value), part.holdsCases()));
      } else if (takeValue()) {
        hash += field(part.nameHash(), whole(part.wholeIn(value)));
      }
    }
    return hash;
  }

  /** Hashes a field's value, including class names if the field's type mentions a sealed type. */
  private int visitField(@Nullable Object value, boolean holdsCases) {
    boolean outer = isNamed;
    isNamed = holdsCases;
    int hash = visit(value);
    isNamed = outer;
    return hash;
  }

  private static int field(int nameHash, int valueHash) {
    return mix(valueHash * (2L * nameHash + 1));
  }

  /** Scrambles 64 bits into a 32-bit hash. Zero maps to zero, so that fields with default values do not affect the fingerprint. */
  private static int mix(long value) {
    long spread = (value ^ (value >>> 32)) * 0x9E3779B97F4A7C15L;
    return (int) (((spread ^ (spread >>> 29)) * 0x9E3779B97F4A7C15L) >>> 32);
  }
}
