package io.tidemark.serialization.internal;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.deser.std.EnumDeserializer;
import com.fasterxml.jackson.databind.util.ClassUtil;
import io.tidemark.internal.text.RejectedValueException;
import java.io.IOException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Rejects the lossy conversions of single values for which Jackson has no suitable setting, such as
 * 200 to the byte −56, or 1 to an enum's second constant.
 */
final class ExactScalars extends BeanDeserializerModifier {
  private static final Set<Class<?>> CHECKED_CLASSES =
      Set.of(
          Boolean.class,
          Byte.class,
          Float.class,
          Double.class,
          LocalDate.class,
          LocalDateTime.class);

  @Override
  public JsonDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> deserializer) {
    // The bean's class will not do, because Jackson describes an Integer as an int.
    Class<?> type = deserializer.handledType();
    return type != null && (type.isPrimitive() || CHECKED_CLASSES.contains(type))
        ? new Checked(deserializer, type)
        : deserializer;
  }

  @Override
  public JsonDeserializer<?> modifyEnumDeserializer(
      DeserializationConfig config,
      JavaType type,
      BeanDescription bean,
      JsonDeserializer<?> deserializer) {
    boolean isWrittenByName =
        deserializer instanceof EnumDeserializer
            && bean.findJsonValueAccessor() == null
            && !bean.getClassInfo().hasAnnotation(JsonFormat.class);
    return isWrittenByName ? new Checked(deserializer, type.getRawClass()) : deserializer;
  }

  /** Reads the 0 or 1 that an annotation makes Jackson write. Other booleans reject numbers. */
  private static final class NumericBoolean extends DelegatingDeserializer {
    NumericBoolean(JsonDeserializer<?> delegate) {
      super(delegate);
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> delegate) {
      return new NumericBoolean(delegate);
    }

    @Override
    public @Nullable Object deserialize(JsonParser in, DeserializationContext context)
        throws IOException {
      if (in.hasToken(JsonToken.VALUE_NUMBER_INT)
          && (in.getIntValue() == 0 || in.getIntValue() == 1)) {
        return in.getIntValue() == 1;
      }
      return super.deserialize(in, context);
    }

    @Override
    public @Nullable Object getAbsentValue(DeserializationContext context)
        throws JsonMappingException {
      return _delegatee.getAbsentValue(context);
    }
  }

  private static final class Checked extends DelegatingDeserializer {
    private final Class<?> type;

    Checked(JsonDeserializer<?> delegate, Class<?> type) {
      super(delegate);
      this.type = type;
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> delegate) {
      return new Checked(delegate, type);
    }

    @Override
    public JsonDeserializer<?> createContextual(
        DeserializationContext context, @Nullable BeanProperty property)
        throws JsonMappingException {
      JsonFormat format = property == null ? null : property.getAnnotation(JsonFormat.class);
      JsonDeserializer<?> contextual = super.createContextual(context, property);
      if (format == null) {
        return contextual;
      }
      if (format.shape().isNumeric() && (type == boolean.class || type == Boolean.class)) {
        return new NumericBoolean(contextual);
      }
      return type.isPrimitive() ? contextual : contextual.getDelegatee();
    }

    @Override
    public @Nullable Object deserialize(JsonParser in, DeserializationContext context)
        throws IOException {
      JsonToken token = in.currentToken();
      Object value = super.deserialize(in, context);
      boolean isChanged =
          switch (value) {
            case Byte number -> token == JsonToken.VALUE_NUMBER_INT && number != in.getIntValue();
            case Float number -> token.isNumeric() && number.isInfinite();
            case Double number -> token.isNumeric() && number.isInfinite();
            case Enum<?> _ -> token.isNumeric();
            case LocalDate _ -> token == JsonToken.VALUE_STRING && in.getText().contains("T");
            case LocalDateTime _ -> token == JsonToken.VALUE_STRING && in.getText().endsWith("Z");
            case null, default -> false;
          };
      if (isChanged) {
        throw new RejectedValueException(
            "it has a value that a %s cannot hold exactly; declare the type that the producer writes"
                .formatted(type.getSimpleName()));
      }
      return value;
    }

    /**
     * Lets a primitive be missing, as it is in records from before it was added. Jackson would
     * treat that like null, which is rejected.
     */
    @Override
    public @Nullable Object getAbsentValue(DeserializationContext context) {
      return type.isPrimitive() ? ClassUtil.defaultValue(type) : null;
    }
  }
}
