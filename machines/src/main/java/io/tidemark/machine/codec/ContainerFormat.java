package io.tidemark.machine.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JavaType;
import java.io.IOException;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Spliterator;
import java.util.function.Function;
import org.pcollections.MapPBag;
import org.pcollections.MapPSet;

/**
 * An array of elements. A map is an object if its keys are plain texts, and else an array of pairs.
 * If the declared type does not imply the class and the order, a tag names them: <code>
 * {"&#64;TreePSet reverse":[3,2,1]}</code>.
 */
final class ContainerFormat implements Format {
  private static final String TAG = "@";

  private final Class<?> declared;
  private final List<Container> allowed;
  private final Class<?> keyClass;

  /** Of a map's keys, or of a collection's elements. */
  private final Format keys;

  /** Null unless it is a map. */
  private final Format values;

  ContainerFormat(JavaType type, Function<JavaType, Format> formats) {
    List<JavaType> parts = Types.partsOf(type);
    declared = type.getRawClass();
    allowed = Containers.within(declared);
    keyClass = parts.get(0).getRawClass();
    keys = formats.apply(parts.get(0));
    values = parts.size() == 1 ? null : formats.apply(parts.get(1));
  }

  @Override
  public String sample(Sampler samples) {
    return values == null
        ? "[%s]".formatted(samples.of(keys))
        : "[[%s,%s]]".formatted(samples.of(keys), samples.of(values));
  }

  @Override
  public void write(Object value, JsonGenerator out) throws IOException {
    Container container = containerOf(value);
    String order = container.order() == Container.Order.SORTED ? orderOf(value) : "";
    boolean isTagged = container != allowed.get(0) || !order.isEmpty();
    if (isTagged) {
      out.writeStartObject();
      out.writeFieldName(TAG + container.type().getSimpleName() + order);
    }
    Collection<?> elements = Container.elementsOf(value);
    if (values != null && keys instanceof Scalar names && hasPlainKeys(elements, names)) {
      out.writeStartObject();
      for (Object each : elements) {
        out.writeFieldName(names.textOf(((Map.Entry<?, ?>) each).getKey()));
        values.writeNullable(((Map.Entry<?, ?>) each).getValue(), out);
      }
      out.writeEndObject();
    } else {
      out.writeStartArray();
      for (Object each : elements) {
        writeElement(each, out);
      }
      out.writeEndArray();
    }
    if (isTagged) {
      out.writeEndObject();
    }
  }

  private void writeElement(Object element, JsonGenerator out) throws IOException {
    if (values == null) {
      keys.writeNullable(element, out);
    } else {
      out.writeStartArray();
      keys.writeNullable(((Map.Entry<?, ?>) element).getKey(), out);
      values.writeNullable(((Map.Entry<?, ?>) element).getValue(), out);
      out.writeEndArray();
    }
  }

  private Container containerOf(Object value) {
    Container container = value.getClass() == declared ? allowed.get(0) : Containers.of(value);
    if (container == null
        || !allowed.contains(container)
        || container.order() == Container.Order.NONE && hidesComparator(value)
        || (value instanceof EnumSet || value instanceof EnumMap) && !keyClass.isEnum()
        || (value instanceof MapPSet || value instanceof MapPBag)
            && !isInHashOrder((Collection<?>) value)) {
      throw new Refusal(
          "this %s cannot be created again; copy it into a standard collection",
          value.getClass().getTypeName());
    }
    return container;
  }

  /** A comparator also decides which keys are found. */
  private static boolean hidesComparator(Object value) {
    Spliterator<?> viewed = Container.viewedBy(value);
    return viewed.hasCharacteristics(Spliterator.SORTED)
        && viewed.getComparator() != null
        && !viewed.getComparator().equals(Comparator.reverseOrder());
  }

  /** These classes can also wrap a sorted map, and do not show that. */
  private static boolean isInHashOrder(Collection<?> elements) {
    int last = Integer.MIN_VALUE;
    for (Object each : elements) {
      int hash = Objects.hashCode(each);
      if (hash < last) {
        return false;
      }
      last = hash;
    }
    return true;
  }

  private static String orderOf(Object sorted) {
    Comparator<?> comparator = Container.comparatorOf(sorted);
    if (comparator.equals(Comparator.naturalOrder())) {
      return "";
    }
    return Containers.COMPARATORS.entrySet().stream()
        .filter(it -> it.getValue().equals(comparator))
        .map(it -> " " + it.getKey())
        .findFirst()
        .orElseThrow(
            () ->
                new Refusal(
                    "the comparator of a %s is code, which cannot be stored; use the natural order of its elements, or its reverse",
                    sorted.getClass().getSimpleName()));
  }

  /** A name must not look like a tag. And Jackson does not read half of a surrogate pair in it. */
  private static boolean hasPlainKeys(Collection<?> entries, Scalar names) {
    for (Object each : entries) {
      Object key = ((Map.Entry<?, ?>) each).getKey();
      if (key == null || names.token() == Scalar.Token.STRING && !isPlain(names.textOf(key))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isPlain(String key) {
    for (int i = 0; i < key.length(); i++) {
      if (key.charAt(i) == 0 || Character.isSurrogate(key.charAt(i))) {
        return false;
      }
    }
    return !key.startsWith(TAG);
  }

  @Override
  public Object read(JsonParser in) throws IOException {
    if (!enter(in)) {
      return create(allowed.get(0), null, readArray(in));
    }
    if (in.currentToken() != JsonToken.FIELD_NAME || !in.currentName().startsWith(TAG)) {
      return create(allowed.get(0), null, readObject(in));
    }
    String[] tag = in.currentName().substring(1).split(" ", 2);
    Container container =
        allowed.stream()
            .filter(it -> it.type().getSimpleName().equals(tag[0]))
            .findFirst()
            .orElse(null);
    Comparator<?> comparator = tag.length == 1 ? null : Containers.COMPARATORS.get(tag[1]);
    if (container == null || tag.length > 1 && comparator == null) {
      throw Refusal.changedType(in.currentName(), declared);
    }
    in.nextToken();
    Object value = create(container, comparator, enter(in) ? readObject(in) : readArray(in));
    Format.expectNext(JsonToken.END_OBJECT, in, declared);
    return value;
  }

  /** Returns true, and steps into it, if an object begins here. */
  private static boolean enter(JsonParser in) throws IOException {
    return in.currentToken() == JsonToken.START_OBJECT && in.nextToken() != null;
  }

  private List<Object> readObject(JsonParser in) throws IOException {
    if (values == null) {
      throw Refusal.changedType("{", declared);
    }
    List<Object> entries = new ArrayList<>();
    for (; in.currentToken() == JsonToken.FIELD_NAME; in.nextToken()) {
      Object key = keyOf(in.currentName());
      in.nextToken();
      entries.add(new AbstractMap.SimpleEntry<>(key, values.readNullable(in)));
    }
    return entries;
  }

  private Object keyOf(String name) {
    if (keys instanceof Scalar names) {
      return names.valueOf(name);
    }
    throw Refusal.changedType(name, keyClass);
  }

  private List<Object> readArray(JsonParser in) throws IOException {
    Format.expect(JsonToken.START_ARRAY, in, declared);
    List<Object> elements = new ArrayList<>();
    while (in.nextToken() != JsonToken.END_ARRAY) {
      elements.add(values == null ? keys.readNullable(in) : readPair(in));
    }
    return elements;
  }

  private Object readPair(JsonParser in) throws IOException {
    Format.expect(JsonToken.START_ARRAY, in, declared);
    in.nextToken();
    Object key = keys.readNullable(in);
    in.nextToken();
    Object entry = new AbstractMap.SimpleEntry<>(key, values.readNullable(in));
    Format.expectNext(JsonToken.END_ARRAY, in, declared);
    return entry;
  }

  @SuppressWarnings("unchecked") // A comparator that does not fit throws.
  private Object create(Container container, Comparator<?> comparator, List<Object> elements) {
    Object value =
        container
            .create()
            .apply(new Container.Content(elements, (Comparator<Object>) comparator, keyClass));
    if (Container.elementsOf(value).size() != elements.size()
        || container.order() == Container.Order.SORTED && !Container.hasOrder(value, elements)) {
      throw new Refusal(
          "a %s would drop or reorder the stored elements; declare a changed type or order with Migration.convert",
          container.type().getSimpleName());
    }
    return value;
  }
}
