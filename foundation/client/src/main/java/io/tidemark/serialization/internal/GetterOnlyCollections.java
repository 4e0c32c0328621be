package io.tidemark.serialization.internal;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.impl.SetterlessProperty;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lets Jackson fill a collection through its getter only if that is the only way in which the
 * collection is stored. A getter that returns a stored field under another name, or a cache, would
 * get each element twice.
 */
final class GetterOnlyCollections extends BeanDeserializerModifier {
  @Override
  public BeanDeserializerBuilder updateBuilder(
      DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
    List<SettableBeanProperty> properties = new ArrayList<>();
    builder.getProperties().forEachRemaining(properties::add);
    // Jackson cannot call a getter before it has the constructor's arguments.
    boolean hasArguments = builder.getValueInstantiator().canCreateFromObjectWith();
    for (SettableBeanProperty property : properties) {
      if (property instanceof SetterlessProperty
          && (hasArguments || !exposesUnwrittenField((Method) property.getMember().getMember()))) {
        builder.removeProperty(property.getFullName());
        builder.addIgnorable(property.getName());
      }
    }
    return builder;
  }

  /** A field that is not final may be a cache that the getter computes from the stored fields. */
  private static boolean exposesUnwrittenField(Method getter) {
    return Stream.of(getter.getDeclaringClass().getDeclaredFields())
        .filter(it -> Modifier.isFinal(it.getModifiers()) && isUnwritten(it))
        .anyMatch(it -> it.getGenericType().equals(getter.getGenericReturnType()));
  }

  private static boolean isUnwritten(Field field) {
    return Modifier.isTransient(field.getModifiers())
        || field.isAnnotationPresent(JsonIgnore.class);
  }
}
