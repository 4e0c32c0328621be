package io.tidemark.machine.internal.codec.json;

import org.jspecify.annotations.Nullable;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.SerializedString;
import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machine.internal.codec.schema.CodecException;
import io.tidemark.machine.internal.codec.schema.ContainerType;
import io.tidemark.machine.internal.codec.schema.JsonFormat;
import io.tidemark.machine.internal.codec.schema.ObjectInstantiator;
import io.tidemark.machine.internal.codec.schema.OpaqueClasses;
import io.tidemark.machine.internal.codec.schema.ScalarFormat;
import io.tidemark.machine.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machine.internal.codec.schema.StructuralEquality;
import io.tidemark.machine.internal.codec.schema.TypeIntrospection;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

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
   * @param fixed the initial value of a field that was added later, or the substitute that is
   *     written for a removed field
   */
  private record Slot(SerializedString encodedName, int index, JsonFormat format, @Nullable Object fixed) {
    Slot(String name, int index, JsonFormat format, @Nullable Object fixed) {
      this(new SerializedString(name), index, format, fixed);
    }

    String name() {
      return encodedName.getValue();
    }
  }

  private final Class<?> type;
  private final ObjectInstantiator creator;
  /** The fields of this schema version's JSON, in the order in which they are written. */
  private final List<Slot> stored = new ArrayList<>();
  /** The fields of the current class that this schema version does not have yet. */
  private final List<Slot> addedLater = new ArrayList<>();

  /** The fields that are not stored, because the constructor computes them. */
  private final List<Field> derived;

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
   * @param later the changes to the class's fields after this schema version, newest first
   */
  ObjectFormat(
      JavaType declared,
      ObjectInstantiator creator,
      List<SchemaChangeStep> later,
      Function<JavaType, JsonFormat> formats) {
    this.type = declared.getRawClass();
    this.creator = creator;
    this.needsEqualsCheck = creator.isSingleton() || OpaqueClasses.hasTransientFields(type);
    this.derived =
        TypeIntrospection.fieldsOf(type).stream()
            .filter(it -> !creator.fields().contains(it) && it.trySetAccessible())
            .toList();
    for (Field field : creator.fields()) {
      try {
        stored.add(
            new Slot(
                unused(ObjectInstantiator.nameOf(field, field.getName())),
                stored.size(),
                formats.apply(TypeIntrospection.typeOf(field, declared)),
                null));
      } catch (IllegalArgumentException e) {
        throw CodecException.inField(type, field.getName(), e);
      }
    }
    later.forEach(it -> undo(it, formats));
  }

  /** Reverts one renaming, addition or removal of a field in the list of stored fields. */
  private void undo(SchemaChangeStep change, Function<JavaType, JsonFormat> formats) {
    if (change instanceof SchemaChangeStep.RenamedField rename) {
      int at = existing(rename.to());
      Slot slot = stored.get(at);
      stored.set(at, new Slot(unused(rename.from()), slot.index(), slot.format(), slot.fixed()));
    } else if (change instanceof SchemaChangeStep.AddedField addition) {
      Slot slot = stored.remove(existing(addition.name()));
      if (slot.index() != REMOVED) {
        requireFits(
            addition.name(), creator.fields().get(slot.index()).getType(), addition.value());
        addedLater.add(new Slot(addition.name(), slot.index(), slot.format(), addition.value()));
      } else {
        lacksSubstitute |= !StructuralEquality.same(slot.fixed(), addition.value());
      }
    } else {
      SchemaChangeStep.RemovedField removal = (SchemaChangeStep.RemovedField) change;
      requireFits(removal.name(), removal.declared(), removal.value());
      Collection<?> elements =
          removal.value() == null ? List.of() : ContainerType.elementsOf(removal.value());
      if (removal.declared().getTypeParameters().length > 0
          && (elements == null || !elements.isEmpty())) {
        throw CodecException.inField(
            type,
            removal.name(),
            "its type is generic, so give removeField an empty value or null");
      }
      stored.add(
          new Slot(
              unused(removal.name()),
              REMOVED,
              formats.apply(TypeIntrospection.of(removal.declared())),
              removal.value()));
    }
  }

  /** Throws unless the value that a schema change gives for a field is assignable to the field's type. */
  private void requireFits(String name, Class<?> declared, @Nullable Object value) {
    boolean isAssignable = value == null ? !declared.isPrimitive() : TypeIntrospection.boxed(declared).isInstance(value);
if (!isAssignable) {
      throw CodecException.inField(
          type,
          name,
          "the schema change's value %s is not of type %s"
              .formatted(value, declared.getSimpleName()));
    }
  }

  /** Returns the index of the stored field with this name, or throws if there is none. */
  private int existing(String name) {
    int at = find(name);
    if (at < 0) {
      throw CodecException.inField(
          type, name, "a schema change names it, but the class does not have it in that version");
    }
    return at;
  }

  /** Returns the name, or throws if a stored field already has it. */
  private String unused(String name) {
    if (find(name) >= 0) {
      throw CodecException.inField(
          type, name, "it would be stored twice; check the class and its schema changes");
    }
    return name;
  }

  /** Returns the index of the stored field with this name, or −1. */
  private int find(String name) {
    for (int at = 0; at < stored.size(); at++) {
      if (stored.get(at).name().equals(name)) {
        return at;
      }
    }
    return -1;
  }

  @Override
  public String sample(Sampler samples) {
    return stored.stream()
        .map(it -> '"' + it.name() + "\":" + samples.of(it.format()))
        .collect(Collectors.joining(",", "{", "}"));
  }

  Set<String> names() {
    return stored.stream().map(Slot::name).collect(Collectors.toSet());
  }

  /** Returns whether a later version's format, which has the same field names, would silently read one of this version's values into a different field. */
  public boolean isMistakenFor(ObjectFormat later) {
    boolean hasMoved = false;
    for (Slot slot : stored) {
      Slot other = later.stored.get(later.existing(slot.name()));
      if (other.index() != slot.index()) {
        if (slot.format() instanceof ScalarFormat one
            && other.format() instanceof ScalarFormat two
            && one.token() != two.token()) {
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
    Object[] values = valuesOf(value);
    for (int i = 0; i < addedLater.size(); i++) {
      Slot slot = addedLater.get(i);
      if (!StructuralEquality.CLASSES.match(values[slot.index()], slot.fixed())) {
        throw new NeedsNewerVersionException();
      }
    }
    out.writeStartObject();
    for (int i = 0; i < stored.size(); i++) {
      Slot slot = stored.get(i);
      out.writeFieldName(slot.encodedName());
      try {
        slot.format()
            .writeNullable(slot.index() == REMOVED ? slot.fixed() : values[slot.index()], out);
      } catch (IllegalArgumentException | IOException e) {
        throw CodecException.inField(type, slot.name(), e);
      }
    }
    out.writeEndObject();
  }

  /**
   * Returns the field values, after verifying that the constructor rebuilds the object from them.
   */
  private Object[] valuesOf(Object value) {
    if (TypeIntrospection.classOf(value) != type) {
      throw new CodecException(
          "a %s would come back as a %s; declare a sealed type%s",
          value.getClass().getName(), type.getSimpleName(), CodecException.OR_CONVERTER);
    }
    Object[] values = new Object[creator.fields().size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = TypeIntrospection.get(creator.fields().get(i), value);
    }
    Object copy = creator.create(type, values);
    if (needsEqualsCheck && !value.equals(copy)) {
      throw CodecException.needsConverter(
          type,
          creator.isSingleton()
              ? "is stored as a singleton, but this is a second instance; use the constant"
              : "would lose the contents of its transient fields; make them ordinary fields");
    }
    for (int i = 0; i < derived.size(); i++) {
      Field field = derived.get(i);
      if (!StructuralEquality.same(
          TypeIntrospection.get(field, value), TypeIntrospection.get(field, copy))) {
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
    Object[] values = new Object[creator.fields().size()];
    int count = 0;
    while (count < stored.size() && in.nextFieldName(stored.get(count).encodedName())) {
      in.nextToken();
      readInto(values, stored.get(count++), in);
    }
    if (count < stored.size() || in.nextToken() != JsonToken.END_OBJECT) {
      readInAnyOrder(values, count, in);
    }
    for (int i = 0; i < addedLater.size(); i++) {
      values[addedLater.get(i).index()] = addedLater.get(i).fixed();
    }
    return creator.create(type, values);
  }

  /**
   * Reads the remaining fields by name, after the first {@code inOrder} came in the expected order.
   */
  private void readInAnyOrder(Object[] values, int inOrder, JsonParser in) throws IOException {
    boolean[] seen = new boolean[stored.size()];
    Arrays.fill(seen, 0, inOrder, true);
    for (; in.currentToken() == JsonToken.FIELD_NAME; in.nextToken()) {
      int at = find(in.currentName());
      if (at < 0 || seen[at]) {
        throw CodecException.inField(
            type,
            in.currentName(),
            "this code does not know it; run the release that wrote it, or declare SchemaChange.renameField or removeField");
      }
      seen[at] = true;
      in.nextToken();
      readInto(values, stored.get(at), in);
    }
    for (int i = 0; i < seen.length; i++) {
      if (!seen[i]) {
        throw CodecException.inField(
            type, stored.get(i).name(), "it is missing; declare SchemaChange.addField");
      }
    }
  }

  /** Reads one field's value into its place in {@code values}, or skips it if the field was removed. */
  private void readInto(Object[] values, Slot slot, JsonParser in) {
    try {
      if (slot.index() == REMOVED) {
        in.skipChildren();
      } else if (creator.fields().get(slot.index()).getType().isPrimitive()) {
        values[slot.index()] = slot.format().read(in);
      } else {
        values[slot.index()] = slot.format().readNullable(in);
      }
    } catch (RuntimeException | IOException e) {
      throw CodecException.inField(type, slot.name(), e);
    }
  }
}
