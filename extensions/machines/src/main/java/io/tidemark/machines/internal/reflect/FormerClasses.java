package io.tidemark.machines.internal.reflect;

import io.tidemark.machines.internal.reflect.ClassLayout.FieldLayout;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Shows the application's classes as an earlier version of the state machine type had them. The
 * hashes in an event include the names of classes and fields, so a release with a schema change can
 * reproduce the hashes of older events only through this view (M16).
 *
 * <p>The view is built by undoing the later schema changes, newest first. It is thread-safe once it
 * has been built and safely published.
 */
public final class FormerClasses {
  /** The view without any changes. */
  public static final FormerClasses CURRENT = new FormerClasses();

  /** The former name of a field that did not exist. */
  private static final String ABSENT = "";

  private final Map<Class<?>, String> classNames = new HashMap<>();

  /** The former name of each changed field or enum constant, by its class and its current name. */
  private final Map<Class<?>, Map<String, String>> fieldNames = new HashMap<>();

  private final List<UnaryOperator<Object>> downgrades = new ArrayList<>();
  private final Map<Class<?>, ClassLayout> cachedLayouts = new ConcurrentHashMap<>();

  /** Gives a class its former name, of which only the simple name counts. */
  public void undoRenamedClass(Class<?> type, String formerName) {
    classNames.put(type, formerName.replaceAll("^.*[.$](?=.)|[$]$", ""));
  }

  /** Gives the field or enum constant that is called {@code to} in this view its former name. */
  public void undoRenamedField(Class<?> type, String from, String to) {
    Map<String, String> names = fieldNames.computeIfAbsent(type, _ -> new HashMap<>());
    if (names.containsValue(to)) {
      names.replaceAll((_, name) -> name.equals(to) ? from : name);
    } else {
      names.putIfAbsent(to, from);
    }
  }

  public void undoAddedField(Class<?> type, String name) {
    undoRenamedField(type, ABSENT, name);
  }

  /** Replaces a class with its former class, whose copy in the code may have any name. */
  public void undoConversion(Class<?> copy, Class<?> type, UnaryOperator<Object> downgrade) {
    classNames.putIfAbsent(copy, nameOf(type, type.getSimpleName()));
    downgrades.add(value -> type.isInstance(value) ? tryToDowngrade(value, downgrade) : value);
  }

  /** A value that does not fit the former class stays as it is, and thus gets another hash. */
  private static Object tryToDowngrade(Object value, UnaryOperator<Object> downgrade) {
    try {
      Object former = downgrade.apply(value);
      return former == null ? value : former;
    } catch (RuntimeException doesNotFit) {
      return value;
    }
  }

  /** Returns what to hash for a value. An enum constant has the same hash as its name. */
  Object valueOf(Object value) {
    if (this == CURRENT) {
      return value;
    }
    Object former = value;
    for (UnaryOperator<Object> downgrade : downgrades) {
      former = downgrade.apply(former);
    }
    return former instanceof Enum<?> constant
        ? namesIn(constant.getDeclaringClass()).getOrDefault(constant.name(), constant.name())
        : former;
  }

  String nameOf(Class<?> type, String currentName) {
    return this == CURRENT ? currentName : classNames.getOrDefault(type, currentName);
  }

  /** Returns a field's former name, or null if the field did not exist. */
  @Nullable String fieldNameOf(Class<?> type, String currentName) {
    String name = namesIn(type).getOrDefault(currentName, currentName);
    return name.equals(ABSENT) ? null : name;
  }

  /** Returns whether a Scala case class had no parameters. */
  boolean hadNoFields(scala.Product value) {
    return value.productArity() == 0
        || (this != CURRENT
            && layoutOf(value.getClass(), ClassLayout.of(value.getClass())).fields().isEmpty());
  }

  /**
   * Returns the layout with the fields that existed, sorted by their former names and with those
   * names' hashes.
   */
  ClassLayout layoutOf(Class<?> type, ClassLayout current) {
    Map<String, String> names = namesIn(type);
    return names.isEmpty()
        ? current
        : cachedLayouts.computeIfAbsent(
            type, _ -> new ClassLayout(current.kind(), renamed(current.fields(), names)));
  }

  private static List<FieldLayout> renamed(List<FieldLayout> fields, Map<String, String> names) {
    record Named(String name, FieldLayout layout) {}
    return fields.stream()
        .map(it -> new Named(names.getOrDefault(it.field().getName(), it.field().getName()), it))
        .filter(it -> !it.name().equals(ABSENT))
        .sorted(Comparator.comparing(Named::name))
        .map(
            it ->
                new FieldLayout(
                    it.layout().field(), it.name().hashCode(), it.layout().holdsSealedType()))
        .toList();
  }

  private Map<String, String> namesIn(Class<?> type) {
    return this == CURRENT ? Map.of() : fieldNames.getOrDefault(type, Map.of());
  }
}
