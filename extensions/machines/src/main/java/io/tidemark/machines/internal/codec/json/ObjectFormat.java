package io.tidemark.machines.internal.codec.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.SerializedString;
import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.ContainerType;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import io.tidemark.machines.internal.codec.schema.ObjectInstantiator;
import io.tidemark.machines.internal.codec.schema.OpaqueClasses;
import io.tidemark.machines.internal.codec.schema.ScalarFormat;
import io.tidemark.machines.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machines.internal.codec.schema.StructuralEquality;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes a record, a Scala case class or a plain class as a JSON object with the fields
 * that it had in one schema version.
 *
 * <p>Those fields are derived from the current class by undoing the later additions, renames and
 * removals that the application has declared. A missing or unknown field is an error, because
 * ignoring it would let replicas with different releases compute different states.
 */
public final class ObjectFormat implements JsonFormat {
  private static final int REMOVED = -1;

  /**
   * One field of the class.
   *
   * @param index the position among the current class's fields, or {@link #REMOVED}
   * @param fixedValue the initial value of a field that was added later, or the substitute that is
   *     written for a removed field
   */
  private record StoredField(
      SerializedString encodedName, int index, JsonFormat format, @Nullable Object fixedValue) {
    StoredField(String name, int index, JsonFormat format, @Nullable Object fixedValue) {
      this(new SerializedString(name), index, format, fixedValue);
    }

    String name() {
      return encodedName.getValue();
    }
  }

  private final Class<?> type;
  private final ObjectInstantiator instantiator;

  /** The fields of this schema version's JSON, in the order in which they are written. */
  private final List<StoredField> storedFields = new ArrayList<>();

  /** The fields of the current class that this schema version does not have yet. */
  private final List<StoredField> fieldsAddedLater = new ArrayList<>();

  /** The fields that are not stored, because the constructor computes them. */
  private final List<Field> derivedFields;

  /** Whether equal stored fields are not enough to prove that a copy equals its original. */
  private final boolean needsEqualsCheck;

  /**
   * Whether a field was added after this schema version and then removed with a substitute other
   * than its initial value. This version cannot be written then, because a release that has the
   * field would read the initial value instead of the substitute.
   */
  private boolean lacksSubstitute;

  /**
   * Derives the fields of one schema version from the current class.
   *
   * @param laterChanges the changes to the class's fields after this schema version, newest first
   */
  ObjectFormat(
      JavaType declared,
      ObjectInstantiator instantiator,
      List<SchemaChangeStep> laterChanges,
      Function<JavaType, JsonFormat> formats) {
    this.type = declared.getRawClass();
    this.instantiator = instantiator;
    this.needsEqualsCheck = instantiator.isSingleton() || OpaqueClasses.hasTransientFields(type);
    this.derivedFields =
        TypeIntrospection.fieldsOf(type).stream()
            .filter(it -> !instantiator.fields().contains(it) && it.trySetAccessible())
            .toList();
    for (Field field : instantiator.fields()) {
      try {
        storedFields.add(
            new StoredField(
                requireUnusedName(ObjectInstantiator.jsonNameOf(field, field.getName())),
                storedFields.size(),
                formats.apply(TypeIntrospection.fieldTypeOf(field, declared)),
                null));
      } catch (IllegalArgumentException e) {
        throw CodecException.inField(type, field.getName(), e);
      }
    }
    laterChanges.forEach(it -> undoChange(it, formats));
  }

  /** Reverts one renaming, addition or removal of a field in the list of stored fields. */
  private void undoChange(SchemaChangeStep change, Function<JavaType, JsonFormat> formats) {
    if (change instanceof SchemaChangeStep.RenamedField rename) {
      int position = requireIndexOf(rename.to());
      StoredField storedField = storedFields.get(position);
      storedFields.set(
          position,
          new StoredField(
              requireUnusedName(rename.from()),
              storedField.index(),
              storedField.format(),
              storedField.fixedValue()));
    } else if (change instanceof SchemaChangeStep.AddedField addition) {
      StoredField storedField = storedFields.remove(requireIndexOf(addition.name()));
      if (storedField.index() != REMOVED) {
        requireAssignable(
            addition.name(),
            instantiator.fields().get(storedField.index()).getType(),
            addition.value());
        fieldsAddedLater.add(
            new StoredField(
                addition.name(), storedField.index(), storedField.format(), addition.value()));
      } else {
        lacksSubstitute |= !StructuralEquality.same(storedField.fixedValue(), addition.value());
      }
    } else {
      SchemaChangeStep.RemovedField removal = (SchemaChangeStep.RemovedField) change;
      requireAssignable(removal.name(), removal.declared(), removal.value());
      Collection<?> elements =
          removal.value() == null ? List.of() : ContainerType.elementsOf(removal.value());
      if (removal.declared().getTypeParameters().length > 0
          && (elements == null || !elements.isEmpty())) {
        throw CodecException.inField(
            type,
            removal.name(),
            "its type is generic, so give removeField an empty value or null");
      }
      storedFields.add(
          new StoredField(
              requireUnusedName(removal.name()),
              REMOVED,
              formats.apply(TypeIntrospection.javaTypeOf(removal.declared())),
              removal.value()));
    }
  }

  /**
   * Throws unless the value that a schema change gives for a field is assignable to the field's
   * type.
   */
  private void requireAssignable(String name, Class<?> declared, @Nullable Object value) {
    boolean isAssignable =
        value == null
            ? !declared.isPrimitive()
            : TypeIntrospection.boxed(declared).isInstance(value);
    if (!isAssignable) {
      throw CodecException.inField(
          type,
          name,
          "the schema change's value %s is not of type %s"
              .formatted(value, declared.getSimpleName()));
    }
  }

  /** Returns the index of the stored field with this name, or throws if there is none. */
  private int requireIndexOf(String name) {
    int position = indexOf(name);
    if (position < 0) {
      throw CodecException.inField(
          type, name, "a schema change names it, but the class does not have it in that version");
    }
    return position;
  }

  /** Returns the name, or throws if a stored field already has it. */
  private String requireUnusedName(String name) {
    if (indexOf(name) >= 0) {
      throw CodecException.inField(
          type, name, "it would be stored twice; check the class and its schema changes");
    }
    return name;
  }

  /** Returns the index of the stored field with this name, or −1. */
  private int indexOf(String name) {
    for (int position = 0; position < storedFields.size(); position++) {
      if (storedFields.get(position).name().equals(name)) {
        return position;
      }
    }
    return -1;
  }

  @Override
  public String sample(Sampler sampler) {
    return storedFields.stream()
        .map(it -> '"' + it.name() + "\":" + sampler.sampleOf(it.format()))
        .collect(Collectors.joining(",", "{", "}"));
  }

  Set<String> fieldNames() {
    return storedFields.stream().map(StoredField::name).collect(Collectors.toSet());
  }

  /**
   * Returns whether a later version's format, which has the same field names, would silently read
   * one of this version's values into a different field.
   */
  public boolean isMisreadBy(ObjectFormat laterFormat) {
    boolean hasMoved = false;
    for (StoredField storedField : storedFields) {
      StoredField other =
          laterFormat.storedFields.get(laterFormat.requireIndexOf(storedField.name()));
      if (other.index() != storedField.index()) {
        if (storedField.format() instanceof ScalarFormat scalar
            && other.format() instanceof ScalarFormat otherScalar
            && scalar.token() != otherScalar.token()) {
          // The JSON types differ, so reading would fail instead of mixing up the fields.
          return false;
        }
        hasMoved = true;
      }
    }
    return hasMoved;
  }

  @Override
  public void write(Object value, JsonGenerator out) throws IOException {
    if (lacksSubstitute) {
      throw new NeedsNewerVersionException();
    }
    Object[] values = verifiedFieldValues(value);
    for (int i = 0; i < fieldsAddedLater.size(); i++) {
      StoredField storedField = fieldsAddedLater.get(i);
      if (!StructuralEquality.CLASSES.areEqual(
          values[storedField.index()], storedField.fixedValue())) {
        throw new NeedsNewerVersionException();
      }
    }
    out.writeStartObject();
    for (int i = 0; i < storedFields.size(); i++) {
      StoredField storedField = storedFields.get(i);
      out.writeFieldName(storedField.encodedName());
      try {
        storedField
            .format()
            .writeNullable(
                storedField.index() == REMOVED
                    ? storedField.fixedValue()
                    : values[storedField.index()],
                out);
      } catch (IllegalArgumentException | IOException e) {
        throw CodecException.inField(type, storedField.name(), e);
      }
    }
    out.writeEndObject();
  }

  /**
   * Returns the field values, after verifying that the constructor rebuilds the object from them.
   */
  private Object[] verifiedFieldValues(Object value) {
    if (TypeIntrospection.storedClassOf(value) != type) {
      throw new CodecException(
          "a %s would come back as a %s; declare a sealed type%s",
          value.getClass().getName(), type.getSimpleName(), CodecException.OR_CONVERTER);
    }
    Object[] values = instantiator.fieldValues().readFrom(value);
    Object copy = instantiator.create(type, values);
    if (needsEqualsCheck && !value.equals(copy)) {
      throw CodecException.needsConverter(
          type,
          instantiator.isSingleton()
              ? "is stored as a singleton, but this is a second instance; use the constant"
              : "would lose the contents of its transient fields; make them ordinary fields");
    }
    for (int i = 0; i < derivedFields.size(); i++) {
      Field field = derivedFields.get(i);
      if (!StructuralEquality.same(
          TypeIntrospection.readField(field, value), TypeIntrospection.readField(field, copy))) {
        throw CodecException.inField(
            type,
            field.getName(),
            "the constructor does not restore it; make it a parameter or transient"
                + CodecException.OR_CONVERTER);
      }
    }
    return values;
  }

  @Override
  public Object read(JsonParser in) throws IOException {
    JsonFormat.expect(JsonToken.START_OBJECT, in, type);
    Object[] values = new Object[instantiator.fields().size()];
    int fieldsRead = 0;
    while (fieldsRead < storedFields.size()
        && in.nextFieldName(storedFields.get(fieldsRead).encodedName())) {
      in.nextToken();
      readField(values, storedFields.get(fieldsRead++), in);
    }
    if (fieldsRead < storedFields.size() || in.nextToken() != JsonToken.END_OBJECT) {
      readInAnyOrder(values, fieldsRead, in);
    }
    for (int i = 0; i < fieldsAddedLater.size(); i++) {
      values[fieldsAddedLater.get(i).index()] = fieldsAddedLater.get(i).fixedValue();
    }
    return instantiator.create(type, values);
  }

  /**
   * Reads the remaining fields by name, after the first {@code fieldsRead} came in the expected
   * order.
   */
  private void readInAnyOrder(Object[] values, int fieldsRead, JsonParser in) throws IOException {
    boolean[] seen = new boolean[storedFields.size()];
    Arrays.fill(seen, 0, fieldsRead, true);
    for (; in.currentToken() == JsonToken.FIELD_NAME; in.nextToken()) {
      int position = indexOf(in.currentName());
      if (position < 0 || seen[position]) {
        throw CodecException.inField(
            type,
            in.currentName(),
            "this code does not know it; run the release that wrote it, or declare SchemaChange.renameField or removeField");
      }
      seen[position] = true;
      in.nextToken();
      readField(values, storedFields.get(position), in);
    }
    for (int i = 0; i < seen.length; i++) {
      if (!seen[i]) {
        throw CodecException.inField(
            type, storedFields.get(i).name(), "it is missing; declare SchemaChange.addField");
      }
    }
  }

  /**
   * Reads one field's value into its place in {@code values}, or skips it if the field was removed.
   */
  private void readField(Object[] values, StoredField storedField, JsonParser in) {
    try {
      if (storedField.index() == REMOVED) {
        in.skipChildren();
      } else if (in.currentToken() != JsonToken.VALUE_NULL
          || instantiator.fields().get(storedField.index()).getType().isPrimitive()) {
        // The format of a primitive field rejects null. Any other field stays null.
        values[storedField.index()] = storedField.format().read(in);
      }
    } catch (RuntimeException | IOException e) {
      throw CodecException.inField(type, storedField.name(), e);
    }
  }
}
