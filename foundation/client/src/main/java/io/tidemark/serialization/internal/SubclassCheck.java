package io.tidemark.serialization.internal;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.ser.BeanSerializer;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import org.jspecify.annotations.Nullable;

/**
 * Refuses to write a {@code Dog} that is in a field of the ordinary class {@code Animal}, because
 * it would be read as an {@code Animal}. Jackson selects a serializer once for each field and
 * class, so the check adds nothing to the cost of a value.
 */
final class SubclassCheck extends BeanSerializerModifier {
  @Override
  public JsonSerializer<?> modifySerializer(
      SerializationConfig config, BeanDescription bean, JsonSerializer<?> serializer) {
    Class<?> superclass = bean.getBeanClass().getSuperclass();
    boolean isSubclass = superclass != null && !JsonMappers.isFromJdk(superclass);
    return isSubclass && serializer.getClass() == BeanSerializer.class
        ? new Checked((BeanSerializer) serializer)
        : serializer;
  }

  private static final class Checked extends BeanSerializer {
    Checked(BeanSerializer serializer) {
      super(serializer);
    }

    @Override
    public JsonSerializer<?> createContextual(
        SerializerProvider provider, @Nullable BeanProperty property) throws JsonMappingException {
      if (property != null && !hasAnnotationForItsClass(property.getMember())) {
        JavaType declared = property.getType();
        while (declared.getContentType() != null) {
          declared = declared.getContentType();
        }
        if (!declared.hasRawClass(handledType())
            && declared.isTypeOrSuperTypeOf(handledType())
            && declared.isConcrete()
            && !declared.isJavaLangObject()
            && provider.findTypeSerializer(declared) == null) {
          throw SealedTypeNames.undeclaredSubclass(handledType(), declared.getRawClass());
        }
      }
      return super.createContextual(provider, property);
    }

    private static boolean hasAnnotationForItsClass(@Nullable AnnotatedMember member) {
      return member != null
          && (member.hasAnnotation(JsonTypeInfo.class) || SealedTypeNames.hasOwnFormat(member));
    }
  }
}
