package io.tidemark.machines;

import akka.annotation.ApiMayChange;
import io.tidemark.machines.internal.SchemaChangeAccess;
import io.tidemark.machines.internal.codec.schema.SchemaChangeStep;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Declares how the stored classes of a state machine type differ from those of the previous version
 * (schema evolution). A change consists of steps, such as renaming one field. Instances are
 * immutable, so each method returns a new change with one more step.
 *
 * <pre>{@code
 * type.withSchemaChange(
 *     SchemaChange.toVersion(2)
 *         .renameField(Paid.class, "amount", "cents")
 *         .addField(Account.class, "points", 0L));
 * }</pre>
 *
 * <p>A step applies wherever its class occurs, at any depth in states, events, timers, commands,
 * queries and replies. Pass the class as it is in your current code, but name its fields as they
 * were called at the time of the step, even if a later step renames them.
 *
 * <p>Steps convert both from the old format to the new one and back, and Tidemark writes the old
 * format as long as no information is lost. In the example, an account with 0 points is still
 * stored as version 1, so the old release can read it during a rolling deployment or after a
 * rollback. Because old formats remain in use, never remove a schema change from your code.
 *
 * <p>{@link Machines#init} rejects a step that does not match its class. It also rejects a step
 * after which old and new data look alike but mean different things, because a release without that
 * step would silently misread the data. For example, a field that changes from euros to cents needs
 * a new name.
 */
@ApiMayChange
public final class SchemaChange {
  static {
    SchemaChangeAccess.setAccessor(change -> ((SchemaChange) change).steps);
  }

  final int version;
  final List<SchemaChangeStep> steps;
  final boolean allowsStateChanges;

  private SchemaChange(int version, List<SchemaChangeStep> steps, boolean allowsStateChanges) {
    this.allowsStateChanges = allowsStateChanges;
    this.version = version;
    this.steps = steps;
  }

  /**
   * Returns a change without any steps.
   *
   * @param version the version that introduces the change, which must be higher than that of every
   *     deployed release
   * @throws IllegalArgumentException if the version is less than 2
   */
  public static SchemaChange toVersion(int version) {
    if (version < 2) {
      throw new IllegalArgumentException(
          "schema change to version " + version + "; allowed: from 2");
    }
    return new SchemaChange(version, List.of(), /* allowsStateChanges= */ false);
  }

  /**
   * Declares a new field. Older releases reject a value in which the field differs from its initial
   * value.
   *
   * @param initialValue the immutable value, possibly null, that the field has when older data is
   *     read
   */
  public SchemaChange addField(Class<?> type, String name, @Nullable Object initialValue) {
    return withStep(new SchemaChangeStep.AddedField(version, type, name, initialValue));
  }

  /** Declares that a field of the given class, or a constant of the given enum, was renamed. */
  public SchemaChange renameField(Class<?> type, String from, String to) {
    return withStep(new SchemaChangeStep.RenamedField(version, type, from, to));
  }

  /**
   * Declares that a field was removed. Its stored values are ignored.
   *
   * @param declaredType the type that the field had
   * @param substitute the value that older releases read for the field. For a generic type, it must
   *     be empty or null
   */
  public SchemaChange removeField(
      Class<?> type, String name, Class<?> declaredType, @Nullable Object substitute) {
    return withStep(
        new SchemaChangeStep.RemovedField(version, type, name, declaredType, substitute));
  }

  /**
   * Declares that a class was renamed. Moving a class to another package requires this step only if
   * the class is stored under its full name, because no declaration mentions it. Examples are a
   * value in a field of type {@code Object}, and an element of a state that is itself a collection.
   *
   * @param from the former simple name or, for such an undeclared class, the former {@link
   *     Class#getName}
   * @param to the current class
   * @throws IllegalArgumentException if {@code from} is not a class name
   */
  public SchemaChange renameClass(String from, Class<?> to) {
    if (!from.matches("[\\p{javaJavaIdentifierPart}.]+")) {
      throw new IllegalArgumentException("'" + from + "' is not a class name");
    }
    return withStep(new SchemaChangeStep.RenamedClass(version, to, from));
  }

  /**
   * Declares any other change, such as a new type or unit of a field, with two deterministic
   * conversion functions.
   *
   * @param from a copy of the former class under any name. Earlier steps must refer to this copy
   *     from now on
   * @param to the current class
   * @param upgrade converts a value of the former class to the current class
   * @param downgrade converts a value for older releases. If it throws, or if {@code upgrade} does
   *     not restore the original from its result, older releases reject that value
   * @param <A> the former class
   * @param <B> today's class
   */
  @SuppressWarnings("unchecked") // Class.cast fails for a primitive type.
  public <A, B> SchemaChange convert(
      Class<A> from, Class<B> to, Function<A, B> upgrade, Function<B, A> downgrade) {
    return withStep(
        new SchemaChangeStep.Converted(
            version, to, from, it -> upgrade.apply((A) it), it -> downgrade.apply(to.cast(it))));
  }

  /**
   * Declares that new state machines start with a different empty state. Existing state machines
   * keep their states. One that had returned to the former empty state was deleted, so it counts as
   * new.
   *
   * <p>A state machine that returns to the new empty state is deleted only once all replicas run a
   * version later than this change. Until then, its events are removed, but its ID and state are
   * kept in case of a rollback. Raise the version again in the next release, and these IDs are
   * removed within a day.
   *
   * @param former the former empty state, expressed with the current classes
   */
  public SchemaChange changeEmptyState(Object former) {
    return withStep(new SchemaChangeStep.EmptyState(version, former.getClass(), former));
  }

  /**
   * Declares that this version's event handlers deliberately compute other states from stored
   * events than earlier versions did. Without this declaration, a node that finds such a difference
   * does not become ready.
   *
   * <p><b>States that clients have already seen will change, and not uniformly.</b> Only the events
   * since a state machine's last snapshot are replayed with the new handlers, and that may be all,
   * some or none of its events. To change behaviour, prefer a new event class. To correct wrong
   * states, prefer a command that persists a correcting event.
   */
  public SchemaChange allowStateChanges() {
    return new SchemaChange(version, steps, /* allowsStateChanges= */ true);
  }

  /** Without steps, a change stands for differences that only a serializer knows. */
  boolean keepsHashesReproducible() {
    return !steps.isEmpty() && steps.stream().allMatch(SchemaChangeStep::keepsHashesReproducible);
  }

  private SchemaChange withStep(SchemaChangeStep step) {
    return new SchemaChange(
        version, Stream.concat(steps.stream(), Stream.of(step)).toList(), allowsStateChanges);
  }
}
