package io.tidemark.machines.internal.codec.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.ContainerType;
import io.tidemark.machines.internal.codec.schema.ContainerTypes;
import io.tidemark.machines.internal.codec.schema.HashCollisionLimit;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import io.tidemark.machines.internal.codec.schema.OpaqueClasses;
import io.tidemark.machines.internal.codec.schema.ScalarFormat;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import java.io.IOException;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterator;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.pcollections.MapPBag;
import org.pcollections.MapPSet;

/**
 * Reads and writes the collections, maps, arrays and optionals in a state machine's commands,
 * events and states as JSON. A restored collection must behave like the original, or handlers would
 * compute different results on different replicas.
 *
 * <p>Well-known classes, such as {@code ArrayList} and {@code TreeMap}, are rebuilt by the
 * factories in {@link ContainerTypes}. The JDK's views and unknown lists, sets and maps come back
 * as unmodifiable standard collections with the same elements. Writing fails if there is no
 * suitable replacement.
 *
 * <p>A collection becomes a JSON array. A map becomes an object if its keys can serve as field
 * names, and otherwise an array of pairs. If the declared type does not imply the class and the
 * comparator, a wrapper names them: <code>{"&#64;TreeSet reverse":[3,2,1]}</code>.
 */
final class ContainerFormat implements JsonFormat {
  private static final String TAG_PREFIX = "@";

  private final Class<?> declaredClass;

  /**
   * The container classes that fit the declared type. The first is the default, which needs no tag.
   */
  private final List<ContainerType> allowedTypes;

  private final Class<?> keyClass;

  /** The format of a map's keys, or of a collection's elements. */
  private final JsonFormat keyFormat;

  /** The format of a map's values, or null for other containers. */
  private final @Nullable JsonFormat valueFormat;

  /** Whether the JSON may come from a client, so that hash collisions must be limited. */
  private final boolean isUntrusted;

  ContainerFormat(JavaType type, Function<JavaType, JsonFormat> formats, boolean isUntrusted) {
    this.isUntrusted = isUntrusted;
    List<JavaType> contentTypes = TypeIntrospection.contentTypesOf(type);
    declaredClass = type.getRawClass();
    allowedTypes = ContainerTypes.assignableTo(declaredClass);
    keyClass = contentTypes.get(0).getRawClass();
    keyFormat = formats.apply(contentTypes.get(0));
    valueFormat = contentTypes.size() == 1 ? null : formats.apply(contentTypes.get(1));
  }

  @Override
  public String sample(Sampler sampler) {
    return valueFormat == null
        ? "[%s]".formatted(sampler.sampleOf(keyFormat))
        : "[[%s,%s]]".formatted(sampler.sampleOf(keyFormat), sampler.sampleOf(valueFormat));
  }

  @Override
  public void write(Object value, JsonGenerator out) throws IOException {
    ContainerType container =
        value.getClass() == declaredClass ? allowedTypes.get(0) : ContainerTypes.of(value);
    if (container == null) {
      write(standardCopyOf(value), out);
      return;
    }
    requireRestorable(value, container);
    String comparatorTag =
        container.order() == ContainerType.Order.SORTED ? comparatorTagOf(value) : "";
    boolean isTagged = container != allowedTypes.get(0) || !comparatorTag.isEmpty();
    if (isTagged) {
      out.writeStartObject();
      out.writeFieldName(TAG_PREFIX + container.type().getSimpleName() + comparatorTag);
    }
    Collection<?> elements = ContainerType.requireElementsOf(value);
    if (isUntrusted) {
      HashCollisionLimit.check(container.type(), elements);
    }
    if (valueFormat != null
        && keyFormat instanceof ScalarFormat scalarKeyFormat
        && keysCanBeFieldNames(elements, scalarKeyFormat)) {
      out.writeStartObject();
      for (Object element : elements) {
        out.writeFieldName(scalarKeyFormat.textOf(((Map.Entry<?, ?>) element).getKey()));
        valueFormat.writeNullable(((Map.Entry<?, ?>) element).getValue(), out);
      }
      out.writeEndObject();
    } else {
      out.writeStartArray();
      for (Object element : elements) {
        writeElement(element, out);
      }
      out.writeEndArray();
    }
    if (isTagged) {
      out.writeEndObject();
    }
  }

  private void writeElement(Object element, JsonGenerator out) throws IOException {
    if (valueFormat == null) {
      keyFormat.writeNullable(element, out);
    } else {
      out.writeStartArray();
      keyFormat.writeNullable(((Map.Entry<?, ?>) element).getKey(), out);
      valueFormat.writeNullable(((Map.Entry<?, ?>) element).getValue(), out);
      out.writeEndArray();
    }
  }

  /**
   * Copies another library's list, set or map into a standard collection. It uses only the
   * collection's interface, and never reads its fields.
   */
  private Object standardCopyOf(Object value) {
    ContainerType substitute = ContainerTypes.substituteFor(value);
    if (substitute == null) {
      throw notRestorable(value);
    }
    requireRestorable(value, substitute);
    List<Object> elements = new ArrayList<>();
    for (Object element : ContainerType.requireElementsOf(value)) {
      // Some maps reuse one entry object during an iteration.
      elements.add(
          valueFormat == null ? element : new AbstractMap.SimpleEntry<>((Map.Entry<?, ?>) element));
    }
    Object copy = createContainer(substitute, ContainerType.comparatorOf(value), elements);
    if (OpaqueClasses.hasEquals(value.getClass()) && !value.equals(copy)) {
      throw notRestorable(value);
    }
    return copy;
  }

  private static CodecException notRestorable(Object value) {
    return new CodecException(
        "this %s cannot be created again; copy it into a standard collection, or register a ValueConverter for the class that contains it",
        value.getClass().getTypeName());
  }

  /**
   * Throws if a collection would behave differently after being rebuilt as the given container
   * type.
   */
  private void requireRestorable(Object value, ContainerType container) {
    if (!allowedTypes.contains(container)
        || (container.order() == ContainerType.Order.NONE && hidesComparator(value))
        || ((value instanceof EnumSet || value instanceof EnumMap) && !keyClass.isEnum())
        || ((value instanceof MapPSet || value instanceof MapPBag)
            && !isInHashOrder((Collection<?>) value))) {
      throw notRestorable(value);
    }
    if ((container.type() == Map.class || container.type() == Set.class) && ignoresCase(value)) {
      throw new CodecException(
          "this %s ignores the case of its keys, but would come back case-sensitive; copy it into a TreeMap or TreeSet with String.CASE_INSENSITIVE_ORDER, or register a ValueConverter for the class that contains it",
          value.getClass().getTypeName());
    }
  }

  /**
   * Returns whether a map or set looks up its string keys case-insensitively. No interface reveals
   * that, so this method looks up the first suitable key with its case changed.
   */
  private static boolean ignoresCase(Object value) {
    Set<?> keys = value instanceof Map<?, ?> map ? map.keySet() : (Set<?>) value;
    for (Object element : keys) {
      if (element instanceof String key) {
        String upper = key.toUpperCase(Locale.ROOT);
        String otherCase = upper.equals(key) ? key.toLowerCase(Locale.ROOT) : upper;
        if (!otherCase.equals(key) && otherCase.equalsIgnoreCase(key)) {
          boolean isFound =
              value instanceof Map<?, ?> map
                  ? map.containsKey(otherCase)
                  : keys.contains(otherCase);
          return isFound && keys.stream().noneMatch(otherCase::equals);
        }
      } else if (element != null) {
        return false;
      }
    }
    return false;
  }

  /**
   * Detects an unmodifiable view of a sorted collection with a custom comparator. A copy without
   * that comparator could find different keys.
   */
  private static boolean hidesComparator(Object value) {
    Spliterator<?> spliterator = ContainerType.spliteratorOfView(value);
    return spliterator.hasCharacteristics(Spliterator.SORTED)
        && spliterator.getComparator() != null
        && !spliterator.getComparator().equals(Comparator.reverseOrder());
  }

  /**
   * Returns whether the elements are sorted by hash code. A {@code MapPSet} or {@code MapPBag} can
   * also wrap a sorted map, whose order would be lost, and only the iteration order reveals that.
   */
  private static boolean isInHashOrder(Collection<?> elements) {
    int previousHash = Integer.MIN_VALUE;
    for (Object element : elements) {
      int hash = Objects.hashCode(element);
      if (hash < previousHash) {
        return false;
      }
      previousHash = hash;
    }
    return true;
  }

  /**
   * Returns the part of the class tag that names a sorted collection's comparator, which is empty
   * for the natural order. Throws for a custom comparator.
   */
  private static String comparatorTagOf(Object sorted) {
    Comparator<?> comparator =
        Objects.requireNonNull(
            ContainerType.comparatorOf(sorted), "a sorted collection has a comparator");
    if (comparator.equals(Comparator.naturalOrder())) {
      return "";
    }
    return ContainerTypes.COMPARATORS.entrySet().stream()
        .filter(it -> it.getValue().equals(comparator))
        .map(it -> " " + it.getKey())
        .findFirst()
        .orElseThrow(
            () ->
                new CodecException(
                    "the comparator of a %s is code, which cannot be stored; use the natural order of its elements or its reverse, or register a ValueConverter for the class that contains it",
                    sorted.getClass().getSimpleName()));
  }

  /**
   * Returns whether all keys can be JSON field names. A key must not look like the wrapper's class
   * tag, nor contain surrogates, since Jackson cannot read an unpaired one in a name.
   */
  private static boolean keysCanBeFieldNames(Collection<?> entries, ScalarFormat scalarKeyFormat) {
    for (Object element : entries) {
      Object key = ((Map.Entry<?, ?>) element).getKey();
      if (key == null
          || (scalarKeyFormat.token() == ScalarFormat.Token.STRING
              && !canBeFieldName(scalarKeyFormat.textOf(key)))) {
        return false;
      }
    }
    return true;
  }

  private static boolean canBeFieldName(String key) {
    for (int i = 0; i < key.length(); i++) {
      if (key.charAt(i) == 0 || Character.isSurrogate(key.charAt(i))) {
        return false;
      }
    }
    return !key.startsWith(TAG_PREFIX);
  }

  @Override
  public Object read(JsonParser in) throws IOException {
    if (!tryEnterObject(in)) {
      return createContainer(allowedTypes.get(0), null, readArray(in));
    }
    if (in.currentToken() != JsonToken.FIELD_NAME || !in.currentName().startsWith(TAG_PREFIX)) {
      return createContainer(allowedTypes.get(0), null, readObject(in));
    }
    String[] tag = in.currentName().substring(1).split(" ", 2);
    ContainerType container =
        allowedTypes.stream()
            .filter(it -> it.type().getSimpleName().equals(tag[0]))
            .findFirst()
            .orElse(null);
    Comparator<?> comparator = tag.length == 1 ? null : ContainerTypes.COMPARATORS.get(tag[1]);
    if (container == null || (tag.length > 1 && comparator == null)) {
      throw CodecException.typeMismatch(declaredClass);
    }
    in.nextToken();
    Object value =
        createContainer(container, comparator, tryEnterObject(in) ? readObject(in) : readArray(in));
    JsonFormat.expectNext(JsonToken.END_OBJECT, in, declaredClass);
    return value;
  }

  /**
   * Advances the parser past the opening brace if a JSON object begins here, and returns whether it
   * did.
   */
  private static boolean tryEnterObject(JsonParser in) throws IOException {
    return in.currentToken() == JsonToken.START_OBJECT && in.nextToken() != null;
  }

  /** Reads a map's entries from a JSON object whose opening brace has been consumed. */
  private List<Object> readObject(JsonParser in) throws IOException {
    if (valueFormat == null) {
      throw CodecException.typeMismatch(declaredClass);
    }
    List<Object> entries = new ArrayList<>();
    for (; in.currentToken() == JsonToken.FIELD_NAME; in.nextToken()) {
      Object key = parseKey(in.currentName());
      in.nextToken();
      entries.add(new AbstractMap.SimpleEntry<>(key, valueFormat.readNullable(in)));
    }
    return entries;
  }

  private Object parseKey(String name) {
    if (keyFormat instanceof ScalarFormat scalarKeyFormat) {
      return scalarKeyFormat.valueOf(name);
    }
    throw CodecException.typeMismatch(keyClass);
  }

  /** Reads a collection's elements, or a map's key-value pairs, from a JSON array. */
  private List<Object> readArray(JsonParser in) throws IOException {
    JsonFormat.expect(JsonToken.START_ARRAY, in, declaredClass);
    List<Object> elements = new ArrayList<>();
    while (in.nextToken() != JsonToken.END_ARRAY) {
      elements.add(valueFormat == null ? keyFormat.readNullable(in) : readPair(in, valueFormat));
    }
    return elements;
  }

  private Object readPair(JsonParser in, JsonFormat valueFormat) throws IOException {
    JsonFormat.expect(JsonToken.START_ARRAY, in, declaredClass);
    in.nextToken();
    Object key = keyFormat.readNullable(in);
    in.nextToken();
    Object entry = new AbstractMap.SimpleEntry<>(key, valueFormat.readNullable(in));
    JsonFormat.expectNext(JsonToken.END_ARRAY, in, declaredClass);
    return entry;
  }

  /**
   * Builds a container from its elements, and throws if it drops or reorders any of them.
   *
   * @param comparator null for the natural order, and for a container that is not sorted
   */
  @SuppressWarnings("unchecked") // A comparator that does not fit throws.
  private Object createContainer(
      ContainerType container, @Nullable Comparator<?> comparator, List<Object> elements) {
    if (isUntrusted) {
      HashCollisionLimit.check(container.type(), elements);
    }
    Object value =
        container
            .factory()
            .apply(new ContainerType.Content(elements, (Comparator<Object>) comparator, keyClass));
    if (ContainerType.requireElementsOf(value).size() != elements.size()
        || (container.order() == ContainerType.Order.SORTED
            && !ContainerType.iteratesInOrder(value, elements))) {
      throw new CodecException(
          "a %s would drop or reorder the elements; declare a changed type or order with SchemaChange.convert",
          container.type().getSimpleName());
    }
    return value;
  }
}
