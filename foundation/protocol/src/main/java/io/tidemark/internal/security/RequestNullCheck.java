package io.tidemark.internal.security;

import io.tidemark.internal.protocol.MayBeNull;
import java.lang.reflect.RecordComponent;
import java.util.Collection;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds null fields in a deserialized request, except those marked {@link MayBeNull}. {@link
 * RequestGate} rejects such a request, so that it cannot cause a {@code NullPointerException} in
 * the controller or a coordinator.
 */
public final class RequestNullCheck {
  private static final ClassValue<RecordComponent[]> COMPONENTS =
      new ClassValue<>() {
        @Override
        protected RecordComponent[] computeValue(Class<?> type) {
          return type.isRecord() ? type.getRecordComponents() : new RecordComponent[0];
        }
      };

  private RequestNullCheck() {}

  /**
   * Returns the name of the first required field that is null or contains a null element, or null
   * if the request is complete.
   */
  public static @Nullable String findNullField(Object request) {
    return findNull(request, "request");
  }

  /**
   * Searches the value of the field {@code name} recursively. Returns the name of the innermost
   * field with a forbidden null, or null if there is none.
   */
  private static @Nullable String findNull(@Nullable Object value, String name) {
    if (value == null) {
      return name;
    }
    if (value instanceof Map<?, ?> map) {
      // Check only the keys, because the controller has a better error for a setting without a
      // value.
      return findNull(map.keySet(), name);
    }
    if (value instanceof Collection<?> elements) {
      for (Object element : elements) {
        String missing = findNull(element, name);
        if (missing != null) {
          return missing;
        }
      }
    }
    for (RecordComponent component : COMPONENTS.get(value.getClass())) {
      if (component.getType().isPrimitive()) {
        continue;
      }
      Object fieldValue = readComponent(component, value);
      if (fieldValue == null && component.isAnnotationPresent(MayBeNull.class)) {
        continue;
      }
      String missing = findNull(fieldValue, component.getName());
      if (missing != null) {
        return missing;
      }
    }
    return null;
  }

  private static @Nullable Object readComponent(RecordComponent component, Object record) {
    try {
      return component.getAccessor().invoke(record);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot read " + component, e);
    }
  }
}
