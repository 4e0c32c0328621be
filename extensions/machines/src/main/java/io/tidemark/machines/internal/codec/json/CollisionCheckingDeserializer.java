package io.tidemark.machines.internal.codec.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.CollectionDeserializer;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.deser.std.MapDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.CollectionType;
import com.fasterxml.jackson.databind.type.MapType;
import io.tidemark.machines.internal.codec.schema.HashCollisionLimit;
import java.io.IOException;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Protects against hash flooding when Jackson's own deserializers read a client's request, as they
 * do for classes with annotations such as {@code JsonDeserialize}. Filling a set or map with
 * thousands of keys that have the same hash code can take quadratic time. This deserializer
 * therefore reads the elements into a list, checks them against the {@link HashCollisionLimit}, and
 * only then fills the real collection.
 */
final class CollisionCheckingDeserializer extends DelegatingDeserializer {
  private static final long serialVersionUID = 1L;

  private CollisionCheckingDeserializer(JsonDeserializer<?> delegate) {
    super(delegate);
  }

  /**
   * Returns a Jackson module that installs this check for sets, and for maps whose keys are not
   * strings.
   */
  static SimpleModule module() {
    return new SimpleModule("collision-limit").setDeserializerModifier(new Installer());
  }

  @Override
  protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> delegate) {
    return new CollisionCheckingDeserializer(delegate);
  }

  @Override
  @SuppressWarnings("unchecked") // Each instantiator creates what its deserializer fills.
  public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
    if (_delegatee instanceof CollectionDeserializer setDeserializer
        && setDeserializer.getValueInstantiator().canCreateUsingDefault()) {
      Collection<Object> elements = setDeserializer.deserialize(in, context, new ArrayList<>());
      var set =
          (Collection<Object>) setDeserializer.getValueInstantiator().createUsingDefault(context);
      HashCollisionLimit.check(set.getClass(), elements);
      set.addAll(elements);
      return set;
    }
    if (_delegatee instanceof MapDeserializer mapDeserializer
        && mapDeserializer.getValueInstantiator().canCreateUsingDefault()) {
      EntryCollector collector = new EntryCollector();
      mapDeserializer.deserialize(in, context, collector);
      var map =
          (Map<Object, Object>) mapDeserializer.getValueInstantiator().createUsingDefault(context);
      HashCollisionLimit.check(map.getClass(), collector.entries);
      collector.entries.forEach(entry -> map.put(entry.getKey(), entry.getValue()));
      return map;
    }
    return super.deserialize(in, context);
  }

  /** Records the entries without hashing their keys. */
  private static final class EntryCollector extends AbstractMap<Object, Object> {
    private final List<Map.Entry<Object, Object>> entries = new ArrayList<>();

    @Override
    public @Nullable Object get(Object key) {
      // Jackson asks for an earlier value to merge with.
      return null;
    }

    @Override
    public @Nullable Object put(Object key, Object value) {
      entries.add(new SimpleEntry<>(key, value));
      return null;
    }

    @Override
    public Set<Map.Entry<Object, Object>> entrySet() {
      return new LinkedHashSet<>(entries);
    }
  }

  private static final class Installer extends BeanDeserializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public JsonDeserializer<?> modifyCollectionDeserializer(
        DeserializationConfig config,
        CollectionType type,
        BeanDescription bean,
        JsonDeserializer<?> delegate) {
      return type.isTypeOrSubTypeOf(Set.class)
          ? new CollisionCheckingDeserializer(delegate)
          : delegate;
    }

    @Override
    public JsonDeserializer<?> modifyMapDeserializer(
        DeserializationConfig config,
        MapType type,
        BeanDescription bean,
        JsonDeserializer<?> delegate) {
      return type.getKeyType().hasRawClass(String.class)
          ? delegate
          : new CollisionCheckingDeserializer(delegate);
    }
  }
}
