package io.tidemark.machine.internal;

import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.std.StdDelegatingDeserializer;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import com.fasterxml.jackson.databind.module.SimpleDeserializers;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.CollectionType;
import com.fasterxml.jackson.databind.type.MapType;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.util.Converter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.pcollections.AmortizedPQueue;
import org.pcollections.ConsPStack;
import org.pcollections.HashTreePBag;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.OrderedPMap;
import org.pcollections.OrderedPSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;
import org.pcollections.TreePVector;

/** Lets Jackson read the collections of PCollections, which it already writes. */
final class PersistentCollections extends SimpleDeserializers {
  /** The empty ones. A declared type gets the first that it can hold. */
  private static final List<Object> EMPTY =
      List.of(
          HashTreePMap.empty(),
          TreePMap.empty(),
          OrderedPMap.empty(),
          TreePVector.empty(),
          HashTreePSet.empty(),
          TreePSet.empty(),
          OrderedPSet.empty(),
          ConsPStack.empty(),
          AmortizedPQueue.empty(),
          HashTreePBag.empty());

  static ObjectMapper addTo(ObjectMapper mapper) {
    SimpleModule module = new SimpleModule("pcollections");
    module.setDeserializers(new PersistentCollections());
    return mapper.registerModule(module);
  }

  /** Jackson cannot create the private classes behind Java's immutable collections. */
  static Class<?> publicTypeOf(Class<?> type) {
    return Stream.<Class<?>>of(List.class, Set.class, Map.class)
        .filter(it -> type.getName().startsWith("java.") && it.isAssignableFrom(type))
        .findFirst()
        .orElse(type);
  }

  @Override
  public JsonDeserializer<?> findMapDeserializer(
      MapType type,
      DeserializationConfig config,
      BeanDescription bean,
      KeyDeserializer keys,
      TypeDeserializer valueTypes,
      JsonDeserializer<?> values) {
    TypeFactory types = config.getTypeFactory();
    return find(
        type,
        types.constructMapType(LinkedHashMap.class, type.getKeyType(), type.getContentType()));
  }

  @Override
  public JsonDeserializer<?> findCollectionDeserializer(
      CollectionType type,
      DeserializationConfig config,
      BeanDescription bean,
      TypeDeserializer elementTypes,
      JsonDeserializer<?> elements) {
    return find(
        type, config.getTypeFactory().constructCollectionType(List.class, type.getContentType()));
  }

  private static JsonDeserializer<?> find(JavaType type, JavaType plain) {
    return EMPTY.stream()
        .filter(it -> type.getRawClass().getPackageName().equals("org.pcollections"))
        .filter(type.getRawClass()::isInstance)
        .findFirst()
        .map(empty -> new StdDelegatingDeserializer<>(new Filling(empty, plain, type)))
        .orElse(null);
  }

  private record Filling(Object empty, JavaType plain, JavaType type)
      implements Converter<Object, Object> {
    @Override
    @SuppressWarnings("unchecked")
    public Object convert(Object read) {
      if (read instanceof Map<?, ?> map) {
        return ((org.pcollections.PMap<Object, Object>) empty).plusAll(map);
      }
      return empty instanceof ConsPStack
          ? ConsPStack.from((List<?>) read)
          : ((org.pcollections.PCollection<Object>) empty).plusAll((List<?>) read);
    }

    @Override
    public JavaType getInputType(TypeFactory types) {
      return plain;
    }

    @Override
    public JavaType getOutputType(TypeFactory types) {
      return type;
    }
  }
}
