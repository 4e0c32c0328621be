package io.tidemark.internal.version;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a metadata record, message, field or enum constant with the {@link FeatureLevel}
 * (cluster-wide format version) that introduced it. While the cluster is at a lower level, some
 * nodes may not understand it. The type or constant must then not be used, and the field must be 0,
 * false or empty unless it is {@link #ignorable}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.RECORD_COMPONENT, ElementType.FIELD})
public @interface SinceFeatureLevel {
  int value();

  /**
   * Returns whether the field may also be set at lower levels, because older releases can safely
   * drop it.
   */
  boolean ignorable() default false;
}
