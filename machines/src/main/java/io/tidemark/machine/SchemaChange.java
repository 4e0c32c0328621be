package io.tidemark.machine;

import io.tidemark.machine.internal.SchemaChangeAccess;
import io.tidemark.machine.internal.codec.schema.SchemaChangeStep;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says how the classes of a machine differ from those of the version before. Immutable.
 *
 * <pre>{@code
 * type.withSchemaChange(
 *     SchemaChange.toVersion(2)
 *         .renameField(Paid.class, "amount", "cents")
 *         .addField(Account.class, "points", 0L));
 * }</pre>
 *
 * <p>A step applies wherever its class occurs: in states, events, timers, commands, queries and
 * replies, at any depth. It names today's class, and the fields as they were at that step.
 *
 * <p>Each step works in both directions, and each value is written in the oldest version that holds
 * it without loss. So older code still reads it, in a rolling deployment and after a roll-back. For
 * the same reason, a migration stays in the code for good.
 *
 * <p>{@code Machines.init} refuses a step that does not fit its class. It also refuses steps
 * without which older data would be read as other values. So a field with a new unit or meaning
 * needs a new name.
 */
public final class SchemaChange {
  static {
    SchemaChangeAccess.setReader(change -> ((SchemaChange) change).steps);
  }

  final int version;
  final List<SchemaChangeStep> steps;

  private SchemaChange(int version, List<SchemaChangeStep> steps) {
    this.version = version;
    this.steps = steps;
  }

  /**
   * A migration without steps.
   *
   * @param version from 2, and higher than that of each deployed release
   */
  public static SchemaChange toVersion(int version) {
    if (version < 2) {
      throw new IllegalArgumentException(
          "schema change to version " + version + "; allowed: from 2");
    }
    return new SchemaChange(version, List.of());
  }

  /**
   * Adds a field. Older code refuses a value in which it differs from the initial value.
   *
   * @param initial its value in older data; immutable
   */
  public SchemaChange addField(Class<?> type, String name, @Nullable Object initial) {
    return with(new SchemaChangeStep.AddedField(version, type, name, initial));
  }

  /** Renames a field, or a constant of an enum. */
  public SchemaChange renameField(Class<?> type, String from, String to) {
    return with(new SchemaChangeStep.RenamedField(version, type, from, to));
  }

  /**
   * Removes a field, and drops its stored values.
   *
   * @param declared the type that the field had
   * @param substitute older code reads this value instead. For a generic type, it is empty or null
   */
  public SchemaChange removeField(
      Class<?> type, String name, Class<?> declared, @Nullable Object substitute) {
    return with(new SchemaChangeStep.RemovedField(version, type, name, declared, substitute));
  }

  /**
   * Renames a class. A move needs this step only for a class that no type declares, such as one in
   * a field of type {@code Object}, or an element of a state that is itself a collection.
   *
   * @param from its former simple name; for an undeclared class, its former {@link Class#getName}
   */
  public SchemaChange renameClass(String from, Class<?> to) {
    if (!from.matches("[\\p{javaJavaIdentifierPart}.]+")) {
      throw new IllegalArgumentException("'" + from + "' is no name of a class");
    }
    return with(new SchemaChangeStep.RenamedClass(version, to, from));
  }

  /**
   * Makes any other change, such as another type or unit of a field. Both functions must be
   * deterministic.
   *
   * @param from a copy of the former class, with any name. Earlier steps name it from now on
   * @param down creates the value for older code. If it throws, or {@code up} does not restore the
   *     value from its result, older code refuses that value
   * @param <A> the former class
   * @param <B> today's class
   */
  @SuppressWarnings("unchecked") // Class.cast fails for a primitive type.
  public <A, B> SchemaChange convert(
      Class<A> from, Class<B> to, Function<A, B> up, Function<B, A> down) {
    return with(
        new SchemaChangeStep.Converted(
            version, to, from, it -> up.apply((A) it), it -> down.apply(to.cast(it))));
  }

  /**
   * Gives new machines another empty state. Existing machines keep their states. A machine that has
   * returned to the former empty state was deleted, so it counts as new.
   *
   * <p>A machine that returns to the new empty state is deleted only when all replicas have a later
   * version than this one. Before that, it loses its events, but keeps its ID and that state for a
   * roll-back. So raise the version again in the next release; the IDs then leave within a day.
   *
   * @param former the former empty state, in today's classes
   */
  public SchemaChange changeEmptyState(Object former) {
    return with(new SchemaChangeStep.EmptyState(version, former.getClass(), former));
  }

  private SchemaChange with(SchemaChangeStep step) {
    return new SchemaChange(version, Stream.concat(steps.stream(), Stream.of(step)).toList());
  }
}
