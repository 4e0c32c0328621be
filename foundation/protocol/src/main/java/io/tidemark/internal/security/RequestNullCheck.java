package io.tidemark.internal.security;

import io.tidemark.internal.protocol.MayBeNull;
import java.lang.reflect.RecordComponent;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;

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

  /** Returns the name of the first field that is null or lists a null; null if there is none. */
  public static String firstIn(Object request) {
    return find(request, "request");
  }

  private static String find(Object value, String name) {
    if (value == null) {
      return name;
    }
    if (value instanceof Map<?, ?> map) {
      // Check only the keys, because the controller has a better error for a setting without a
      // value.
      return find(map.keySet(), name);
    }
    String missing = null;
    if (value instanceof Collection<?> list) {
      for (Iterator<?> all = list.iterator(); missing == null && all.hasNext(); ) {
        missing = find(all.next(), name);
      }
    }
    for (RecordComponent each : COMPONENTS.get(value.getClass())) {
      if (missing == null && !each.getType().isPrimitive()) {
        Object part = read(each, value);
        missing =
            part == null && each.isAnnotationPresent(MayBeNull.class)
                ? null
                : find(part, each.getName());
      }
    }
    return missing;
  }

  private static Object read(RecordComponent component, Object record) {
    try {
      return component.getAccessor().invoke(record);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot read " + component, e);
    }
  }
}
