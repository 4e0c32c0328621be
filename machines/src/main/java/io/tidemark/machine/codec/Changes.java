package io.tidemark.machine.codec;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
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
            "the migration to version %d follows that to %d; declare the oldest first",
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
}
