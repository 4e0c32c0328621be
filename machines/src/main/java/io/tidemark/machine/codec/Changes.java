package io.tidemark.machine.codec;

import com.fasterxml.jackson.databind.JavaType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The steps of migrations, oldest first. */
public record Changes(List<Change> all) {
  public static final Changes NONE = new Changes(List.of());

  /** Throws if a step cannot follow the earlier ones. */
  public Changes plus(List<Change> more) {
    List<Change> next = new ArrayList<>(all);
    for (Change change : more) {
      if (change.version() < version()) {
        throw new Refusal(
            "the migration to version %s follows that to %s; declare the oldest first",
            change.version(), version());
      }
      if (change instanceof Change.Converted it
          && it.from() != it.type()
          && !new Changes(next).ofContent(it.type()).isEmpty()) {
        throw new Refusal(
            "%s is converted from %s, so let its earlier changes name that class",
            it.type().getName(), it.from().getName());
      }
      next.add(change);
    }
    return new Changes(List.copyOf(next));
  }

  public int version() {
    return all.isEmpty() ? 1 : all.get(all.size() - 1).version();
  }

  public <C extends Change> List<C> ofKind(Class<C> kind) {
    return all.stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  /** Those that a value of this version has not had. */
  Changes after(int version) {
    return new Changes(all.stream().filter(it -> it.version() > version).toList());
  }

  /** Those that change the JSON of a class, newest first. */
  List<Change> ofContent(Class<?> type) {
    List<Change> found = new ArrayList<>(all);
    found.removeAll(ofKind(Change.RenamedClass.class));
    found.removeAll(ofKind(Change.EmptyState.class));
    found.removeIf(it -> it.type() != type);
    Collections.reverse(found);
    return found;
  }

  /** Those that add, rename or remove a field of a class, newest first. */
  List<Change> ofFields(Class<?> type) {
    return ofContent(type).stream().filter(it -> !(it instanceof Change.Converted)).toList();
  }

  /** The former names of a class, oldest first. */
  Stream<String> namesOf(Class<?> type) {
    return ofKind(Change.RenamedClass.class).stream()
        .filter(it -> it.type() == type)
        .map(Change.RenamedClass::from);
  }

  /** For a class with a serializer of its own, which would read the former values as today's. */
  void requireNoConversionIn(JavaType opaque) {
    List<Change.Converted> conversions = ofKind(Change.Converted.class);
    for (Change.Converted it : conversions) {
      boolean isReplaced =
          conversions.stream()
              .anyMatch(own -> opaque.hasRawClass(own.type()) && own.version() == it.version());
      if (!isReplaced && contains(opaque, it.type(), new HashSet<>())) {
        throw new Refusal(
            "%s has a serializer of its own, which skips the conversion of %s; give it a copy of that class, or migrate it as a whole",
            opaque.getRawClass().getSimpleName(), it.type().getSimpleName());
      }
    }
  }

  private static boolean contains(JavaType type, Class<?> part, Set<Class<?>> seen) {
    Class<?> raw = type.getRawClass();
    List<JavaType> inner =
        new ArrayList<>(
            raw.isArray()
                ? List.of(type.getContentType())
                : type.getBindings().getTypeParameters());
    if (!Types.isOfLibrary(raw) && !type.isContainerType() && !raw.isEnum() && seen.add(raw)) {
      Types.fieldsOf(raw).forEach(it -> inner.add(Types.typeOf(it, type)));
      Types.casesOf(raw).forEach(it -> inner.add(Types.of(it)));
    }
    return raw == part || inner.stream().anyMatch(it -> contains(it, part, seen));
  }

  /** For a class that is a whole payload. It is stored without its sealed type. */
  void requireNoConversionAbove(Class<?> type) {
    for (Change.Converted it : ofKind(Change.Converted.class)) {
      if (it.type() != type
          && it.type().isAssignableFrom(type)
          && !Types.casesOf(it.from()).equals(List.of(it.from()))) {
        throw new Refusal(
            "%s is stored by itself, which skips the conversion of %s; convert each of its classes",
            type.getSimpleName(), it.type().getSimpleName());
      }
    }
  }
}
