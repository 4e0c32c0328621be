package io.tidemark.machine.internal.reflect;

import org.jspecify.annotations.Nullable;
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
  private static final int SAMPLES = 8;
  private static final int MAX_VALUES = 512;
  private static final int MAX_DEPTH = 32;
  private static final long MAX_BYTES = 1L << 36;

  /** The assumed ratio of heap size to serialized size. */
  private static final int USUAL_RATIO = 4;

  private int left = MAX_VALUES;
  private int depth;
  private boolean hasSkipped;

  private HeapSizeEstimator() {}

  /**
   * Returns the estimated heap size of a state in bytes.
   *
   * @param serializedBytes the state's stored size, from which the heap size is estimated if parts
   *     of the state cannot be visited
   */
  public static long of(Object state, long serializedBytes) {
    HeapSizeEstimator size = new HeapSizeEstimator();
    try {
      long seen = size.visit(state);
      return size.hasSkipped ? Math.max(seen, USUAL_RATIO * serializedBytes) : seen;
    } catch (Throwable e) {
// Iterating over a custom collection runs application code, which may throw anything.
      return USUAL_RATIO * serializedBytes;
    }
  }

  /** Estimates the bytes of an object and of everything that it references, within the visit limits. */
  private long visit(@Nullable Object value) {
    if (value == null) {
      return 0;
    }
    if (--left < 0 || depth == MAX_DEPTH) {
      return skipped();
    }
    depth++;
    long bytes = OBJECT_BYTES + (value instanceof ByteString it ? it.size() : contentOf(value));
    depth--;
    return bytes;
  }

  /** Records that an object was not visited, and returns a nominal size for it. */
  private long skipped() {
    hasSkipped = true;
    return NODE_BYTES;
  }

  /** Estimates the bytes of an object's contents, without its header. */
  private long contentOf(Object value) {
    // The most frequent values need no lookup of their layout.
    if (value instanceof String string) {
      return NODE_BYTES + text(string);
    } else if (value instanceof Number) {
      return FIELD_BYTES;
    }
    ClassLayout layout = ClassLayout.of(value.getClass());
    return switch (layout.kind()) {
      case HIDDEN -> skipped();
      case BOOLEAN, ENUM -> 0;
      case NUMBER, INSTANT, DATE -> FIELD_BYTES;
      case TEXT, ZONED -> NODE_BYTES + (value instanceof CharSequence it ? text(it) : 0);
      case OPTIONAL -> visit(((Optional<?>) value).orElse(null));
      case REFERENCE -> visit(((AtomicReference<?>) value).get());
      case BUFFER -> ((ByteBuffer) value).capacity();
      case ARRAY -> array(value);
      case COLLECTION -> collection((Collection<?>) value);
      case MAP -> collection(((Map<?, ?>) value).entrySet());
      case ENTRY ->
          visit(((Map.Entry<?, ?>) value).getKey()) + visit(((Map.Entry<?, ?>) value).getValue());
      case SCALA_COLLECTION ->
          collection(CollectionConverters.asJavaCollection((scala.collection.Iterable<?>) value));
      case PRODUCT, FIELDS -> fields(value, layout.parts());
    };
  }

  /** Estimates the bytes of a string's characters from a sample. The JVM uses one byte per character if all of them are in Latin-1, and otherwise two. */
  private static long text(CharSequence text) {
    for (int i = 0; i < text.length(); i += 1 + text.length() / SAMPLES) {
      if (text.charAt(i) > 0xff) {
        return 2L * text.length();
      }
    }
    return text.length();
  }

  private long array(Object array) {
    if (array instanceof Object[] all) {
      return collection(Arrays.asList(all));
    }
    return Array.getLength(array) * (array instanceof byte[] ? 1L : Long.BYTES);
  }

  /** Estimates the bytes of a collection by extrapolating from its first elements. */
  private long collection(Collection<?> all) {
    long bytes = 0;
    int seen = 0;
    for (Iterator<?> each = all.iterator();
        each.hasNext() && seen < (left > 0 ? SAMPLES : 1);
        seen++) {
      bytes += NODE_BYTES + visit(each.next());
    }
    return seen == 0 ? 0 : (long) Math.min((double) MAX_BYTES, (double) bytes / seen * all.size());
  }

  private long fields(Object value, List<ClassLayout.Part> parts) {
    long bytes = 0;
    for (ClassLayout.Part part : parts) {
      bytes += FIELD_BYTES;
if (!part.field().getType().isPrimitive()) { bytes += visit(part.in(value)); }
    }
    return bytes;
  }
}
