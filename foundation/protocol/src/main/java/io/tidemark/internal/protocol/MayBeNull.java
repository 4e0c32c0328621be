package io.tidemark.internal.protocol;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a field of a request record that is allowed to be null. A broker rejects a request to the
 * controller or a coordinator with null in any other field, so that a malformed request cannot
 * cause a {@code NullPointerException} in the code that handles it.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface MayBeNull {}
