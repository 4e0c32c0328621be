package io.tidemark.machines.internal.reflect;

import akka.util.ByteString;
import java.lang.reflect.Array;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Estimates the heap size of a state machine's state by reflection, so that a replica knows when to
 * passivate state machines, that is, drop their states from memory. To bound the cost, it visits a
 * limited number of objects, and extrapolates from the first elements of each collection.
 */
public final class HeapSizeEstimator {
  private static final int OBJECT_BYTES = 16;
  private static final int FIELD_BYTES = 8;

  /** The assumed overhead of a string or of one entry in a collection. */
  private static final int NODE_BYTES = 40;

  private static final int SAMPLE_SIZE = 8;
  private static final int MAX_VALUES = 512;
  private static final int MAX_DEPTH = 32;
  private static final long MAX_BYTES = 1L << 36;

  /** The assumed ratio of heap size to serialized size. */
  private static final int HEAP_TO_SERIALIZED_RATIO = 4;

  private int remainingValues = MAX_VALUES;
  private int depth;
  private boolean hasSkipped;

  private HeapSizeEstimator() {}

  /**
   * Returns the estimated heap size of a state in bytes.
   *
   * @param serializedBytes the state's stored size, from which the heap size is estimated if parts
   *     of the state cannot be visited
   */
  public static long estimateBytes(Object state, long serializedBytes) {
    HeapSizeEstimator estimator = new HeapSizeEstimator();
    try {
      long visitedBytes = estimator.visit(state);
      return estimator.hasSkipped
          ? Math.max(visitedBytes, HEAP_TO_SERIALIZED_RATIO * serializedBytes)
          : visitedBytes;
    } catch (Throwable e) {
      // Iterating over a custom collection runs application code, which may throw anything.
      return HEAP_TO_SERIALIZED_RATIO * serializedBytes;
    }
  }

  /**
   * Estimates the bytes of an object and of everything that it references, within the visit limits.
   */
  private long visit(@Nullable Object value) {
    if (value == null) {
      return 0;
    }
    if (--remainingValues < 0 || depth == MAX_DEPTH) {
      return skipValue();
    }
    depth++;
    long bytes =
        OBJECT_BYTES + (value instanceof ByteString it ? it.size() : sizeOfContents(value));
    depth--;
    return bytes;
  }

  /** Records that an object was not visited, and returns a nominal size for it. */
  private long skipValue() {
    hasSkipped = true;
    return NODE_BYTES;
  }

  /** Estimates the bytes of an object's contents, without its header. */
  private long sizeOfContents(Object value) {
    // The most frequent values need no lookup of their layout.
    if (value instanceof String string) {
      return NODE_BYTES + sizeOfText(string);
    } else if (value instanceof Number) {
      return FIELD_BYTES;
    }
    ClassLayout layout = ClassLayout.of(value.getClass());
    return switch (layout.kind()) {
      case HIDDEN -> skipValue();
      case BOOLEAN, ENUM -> 0;
      case NUMBER, INSTANT, DATE -> FIELD_BYTES;
      case TEXT, ZONED -> NODE_BYTES + (value instanceof CharSequence it ? sizeOfText(it) : 0);
      case OPTIONAL -> visit(((Optional<?>) value).orElse(null));
      case REFERENCE -> visit(((AtomicReference<?>) value).get());
      case BUFFER -> ((ByteBuffer) value).capacity();
      case ARRAY -> sizeOfArray(value);
      case COLLECTION -> sizeOfCollection((Collection<?>) value);
      case MAP -> sizeOfCollection(((Map<?, ?>) value).entrySet());
      case ENTRY ->
          visit(((Map.Entry<?, ?>) value).getKey()) + visit(((Map.Entry<?, ?>) value).getValue());
      case SCALA_COLLECTION ->
          sizeOfCollection(
              CollectionConverters.asJavaCollection((scala.collection.Iterable<?>) value));
      case PRODUCT, FIELDS -> sizeOfFields(value, layout.fields());
    };
  }

  /**
   * Estimates the bytes of a string's characters from a sample. The JVM uses one byte per character
   * if all of them are in Latin-1, and otherwise two.
   */
  private static long sizeOfText(CharSequence text) {
    for (int i = 0; i < text.length(); i += 1 + text.length() / SAMPLE_SIZE) {
      if (text.charAt(i) > 0xff) {
        return 2L * text.length();
      }
    }
    return text.length();
  }

  private long sizeOfArray(Object array) {
    if (array instanceof Object[] elements) {
      return sizeOfCollection(Arrays.asList(elements));
    }
    return Array.getLength(array) * (array instanceof byte[] ? 1L : Long.BYTES);
  }

  /** Estimates the bytes of a collection by extrapolating from its first elements. */
  private long sizeOfCollection(Collection<?> elements) {
    long bytes = 0;
    int sampled = 0;
    for (Iterator<?> iterator = elements.iterator();
        iterator.hasNext() && sampled < (remainingValues > 0 ? SAMPLE_SIZE : 1);
        sampled++) {
      bytes += NODE_BYTES + visit(iterator.next());
    }
    return sampled == 0
        ? 0
        : (long) Math.min((double) MAX_BYTES, (double) bytes / sampled * elements.size());
  }

  private long sizeOfFields(Object value, List<ClassLayout.FieldLayout> fields) {
    long bytes = 0;
    for (ClassLayout.FieldLayout fieldLayout : fields) {
      bytes += FIELD_BYTES;
      if (!fieldLayout.field().getType().isPrimitive()) {
        bytes += visit(fieldLayout.read(value));
      }
    }
    return bytes;
  }
}
