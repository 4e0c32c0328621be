package io.tidemark.internal.version;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The {@link FeatureLevel} that has added a record, a message, one of their fields, or a constant.
 * Below that level the record or constant must not be used, and the field must be 0, false or
 * empty.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.RECORD_COMPONENT, ElementType.FIELD})
public @interface SinceFeatureLevel {
  int value();

  /** Whether a field may have any value at each level, because older builds can safely drop it. */
  boolean ignorable() default false;
}
