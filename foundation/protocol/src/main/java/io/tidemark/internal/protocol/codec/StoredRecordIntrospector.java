package io.tidemark.internal.protocol.codec;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedConstructor;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;

/**
 * Configures Jackson to deserialize Java records with their canonical constructors, and to require
 * every field that is not marked as {@link OptionalField}. A later release can thus add a field and
 * still read older data, while any other missing field is an error.
 */
final class StoredRecordIntrospector extends JacksonAnnotationIntrospector {
  private static final long serialVersionUID = 1L;

  @Override
  public Boolean hasRequiredMarker(AnnotatedMember member) {
    return !member.hasAnnotation(OptionalField.class);
  }

  @Override
  public JsonCreator.Mode findCreatorAnnotation(MapperConfig<?> config, Annotated creator) {
    boolean canonical =
        creator instanceof AnnotatedConstructor constructor
            && constructor.getDeclaringClass().isRecord()
            && constructor.getParameterCount()
                == constructor.getDeclaringClass().getRecordComponents().length;
    return canonical ? JsonCreator.Mode.PROPERTIES : super.findCreatorAnnotation(config, creator);
  }

  @Override
  public String findImplicitPropertyName(AnnotatedMember member) {
    if (member instanceof AnnotatedParameter parameter
        && parameter.getDeclaringClass().isRecord()) {
      return parameter.getDeclaringClass().getRecordComponents()[parameter.getIndex()].getName();
    }
    return super.findImplicitPropertyName(member);
  }
}
