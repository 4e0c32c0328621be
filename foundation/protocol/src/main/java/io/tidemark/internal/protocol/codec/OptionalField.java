package io.tidemark.internal.protocol.codec;

import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/**
 * Marks a field that a later release has added to a stored record. Older data lacks it, and the
 * field is then 0, false or empty. That value must mean the old behaviour.
 */
@Retention(RetentionPolicy.RUNTIME)
@JacksonAnnotationsInside
@JsonProperty(required = false)
@JsonSetter(nulls = Nulls.AS_EMPTY)
public @interface OptionalField {}
