package io.tidemark.serialization.internal;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.util.NameTransformer;
import io.tidemark.internal.text.RejectedValueException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a JSON object that both lacks a field of its class and has a field that the class does
 * not know. That is how a renamed field or another class's object looks, and Jackson would read it
 * as zeros and nulls. Either difference alone is accepted, because it is what a reader sees after a
 * field has been added or removed.
 */
final class RenamedFieldCheck extends BeanDeserializerModifier {
  /**
   * The names of one class's properties.
   *
   * @param expected the properties that the class always writes, and also reads
   * @param known all properties that the class writes or ignores, such as those of computed getters
   * @param hasOwnTypeNames whether the application's annotations name the subtypes
   */
  private record Names(
      Class<?> type, List<String> expected, Set<String> known, boolean hasOwnTypeNames) {}

  private final Supplier<SerializationConfig> writing;

  RenamedFieldCheck(Supplier<SerializationConfig> writing) {
    this.writing = writing;
  }

  @Override
  public JsonDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> deserializer) {
    JsonIgnoreProperties.Value ignored =
        JsonIgnoreProperties.Value.from(
            bean.getClassInfo().getAnnotation(JsonIgnoreProperties.class));
    if (!(deserializer instanceof BeanDeserializerBase reader)
        || reader.getValueInstantiator().canCreateUsingDelegate()
        || ignored.getIgnoreUnknown()
        || bean.findAnySetterAccessor() != null) {
      return deserializer;
    }
    BeanDescription written = writing.get().introspect(bean.getType());
    JsonInclude.Value classInclusion = written.findPropertyInclusion(JsonInclude.Value.empty());
    List<String> expected = new ArrayList<>();
    Set<String> known = new HashSet<>(ignored.getIgnored());
    known.addAll(bean.getIgnoredPropertyNames());
    known.add(SealedTypeNames.PROPERTY);
    JsonTypeInfo typeInfo = bean.getClassInfo().getAnnotation(JsonTypeInfo.class);
    if (typeInfo != null) {
      known.add(
          typeInfo.property().isEmpty()
              ? typeInfo.use().getDefaultPropertyName()
              : typeInfo.property());
    }
    for (BeanPropertyDefinition property : written.findProperties()) {
      AnnotatedMember accessor = property.getAccessor();
      if (accessor == null) {
        continue;
      }
      if (addsNamesToItsOwner(accessor)) {
        return deserializer;
      }
      known.add(property.getName());
      if (isAlways(classInclusion.withOverrides(property.findInclusion()))
          && reader.findProperty(property.getName()) != null) {
        expected.add(property.getName());
      }
    }
    return new Checked(reader, new Names(bean.getBeanClass(), expected, known, typeInfo != null));
  }

  private static boolean addsNamesToItsOwner(AnnotatedMember property) {
    JsonTypeInfo typeInfo = property.getAnnotation(JsonTypeInfo.class);
    return property.hasAnnotation(JsonUnwrapped.class)
        || (typeInfo != null && typeInfo.include() == JsonTypeInfo.As.EXTERNAL_PROPERTY);
  }

  private static boolean isAlways(JsonInclude.Value inclusion) {
    return inclusion.getValueInclusion() == JsonInclude.Include.ALWAYS
        || inclusion.getValueInclusion() == JsonInclude.Include.USE_DEFAULTS;
  }

  private static final class Checked extends DelegatingDeserializer {
    private final transient Names names;

    Checked(JsonDeserializer<?> delegate, Names names) {
      super(delegate);
      this.names = names;
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> delegate) {
      return delegate instanceof BeanDeserializerBase ? new Checked(delegate, names) : delegate;
    }

    @Override
    public JsonDeserializer<?> createContextual(
        DeserializationContext context, @Nullable BeanProperty property)
        throws JsonMappingException {
      return property != null && property.getAnnotation(JsonIgnoreProperties.class) != null
          ? context.handleSecondaryContextualization(_delegatee, property, property.getType())
          : super.createContextual(context, property);
    }

    @Override
    @SuppressWarnings("unchecked") // Jackson's deserializers return objects of any class.
    public JsonDeserializer<Object> unwrappingDeserializer(NameTransformer transformer) {
      return (JsonDeserializer<Object>) _delegatee.unwrappingDeserializer(transformer);
    }

    @Override
    public @Nullable Object deserialize(JsonParser in, DeserializationContext context)
        throws IOException {
      if (!in.hasToken(JsonToken.START_OBJECT) && !in.hasToken(JsonToken.FIELD_NAME)) {
        return super.deserialize(in, context);
      }
      // Nested objects share one recorder, so that a token's cost does not grow with its depth.
      FieldNameRecorder recorder =
          in instanceof FieldNameRecorder it ? it : new FieldNameRecorder(in);
      FieldNameRecorder.Recording recording = recorder.startRecording();
      Object value = super.deserialize(recorder, context);
      recorder.stopRecording(recording);
      requireOwnTypeName(recording.typeName());
      if (!recording.names().equals(names.expected())) {
        requireNoRenamedField(recording.names());
      }
      return value;
    }

    /** Keeps a reader of {@code Credit} from accepting what was written as a {@code Debit}. */
    private void requireOwnTypeName(@Nullable String typeName) {
      if (typeName != null
          && !names.hasOwnTypeNames()
          && !typeName.equals(SealedTypeNames.nameOf(names.type()))
          && SealedTypeNames.isPermittedSubtype(names.type())
          && reader().findProperty(SealedTypeNames.PROPERTY) == null) {
        throw new RejectedValueException(
            "its %s is not %s; read it with the sealed type"
                .formatted(SealedTypeNames.PROPERTY, SealedTypeNames.nameOf(names.type())));
      }
    }

    private void requireNoRenamedField(List<String> found) {
      List<String> missing = new ArrayList<>(names.expected());
      boolean hasUnknown = false;
      for (String name : found) {
        // This lookup also finds a property by its alias.
        SettableBeanProperty property = reader().findProperty(name);
        if (property != null) {
          missing.remove(property.getName());
        } else {
          hasUnknown |= !names.known().contains(name);
        }
      }
      if (hasUnknown && !missing.isEmpty()) {
        // The unknown name is a part of the record's contents, so the message leaves it out.
        throw new RejectedValueException(
            "it lacks the fields %s of %s, and has a field that this class does not know; give a renamed field its former name with @JsonAlias, and list a removed field in @JsonIgnoreProperties"
                .formatted(missing, names.type().getSimpleName()));
      }
    }

    private BeanDeserializerBase reader() {
      return (BeanDeserializerBase) _delegatee;
    }
  }
}
