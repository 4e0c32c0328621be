package io.tidemark.machines.internal.reflect;

import static java.lang.invoke.MethodType.methodType;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Passes each field of an object to a function, in a fixed order, and adds up the results. Every
 * command of a state machine reads dozens of fields to serialize, verify and hash its values, and
 * reflection costs more than that work. This class therefore unrolls the loop into one method
 * handle, which the JIT compiler turns into direct field accesses with the functions inlined.
 *
 * <p>The handle is composed on first use, so a class that is only declared does not delay the start
 * of a node. This class is thread-safe.
 *
 * @param <C> the type of the context that the caller passes to each function
 */
public final class FieldLoop<C> {
  /** Processes a field's value, which is boxed if the field is primitive. */
  public interface ValueFunction<C> {
    long apply(C context, @Nullable Object value);
  }

  /** Processes the value of an int or long field without boxing. */
  public interface IntegerFunction<C> {
    long apply(C context, long value);
  }

  /** One iteration of the loop. Its field must be accessible. */
  public sealed interface Step<C> {}

  public record OnValue<C>(Field field, ValueFunction<C> function) implements Step<C> {}

  public record OnInteger<C>(Field field, IntegerFunction<C> function) implements Step<C> {}

  /** Passes the whole object to the function, for a value that no field holds directly. */
  public record OnOwner<C>(ValueFunction<C> function) implements Step<C> {}

  /**
   * The type of each step and of the whole loop, whose arguments are the context and the object.
   */
  private static final MethodType LOOP_TYPE = methodType(long.class, Object.class, Object.class);

  private static final MethodHandles.Lookup LOOKUP = MethodHandles.lookup();

  private final List<Step<C>> steps;

  /** Null before the first use. Threads that race to set it compose equivalent handles. */
  private volatile @Nullable MethodHandle handle;

  public FieldLoop(List<Step<C>> steps) {
    this.steps = steps;
  }

  /** Runs the steps on an object, and returns the sum of their results. */
  public long run(C context, Object owner) {
    try {
      MethodHandle loop = handle;
      if (loop == null) {
        loop = compose(steps);
        handle = loop;
      }
      return (long) loop.invokeExact((Object) context, owner);
    } catch (Throwable e) {
      throw FieldLoop.<RuntimeException>rethrow(e);
    }
  }

  /** Throws a failure unchanged, because Scala and Kotlin code can throw checked exceptions. */
  @SuppressWarnings("unchecked")
  private static <T extends Throwable> RuntimeException rethrow(Throwable failure) throws T {
    throw (T) failure;
  }

  /** Joins the steps as a balanced tree, so that a class with many fields needs little stack. */
  private MethodHandle compose(List<Step<C>> range) throws ReflectiveOperationException {
    if (range.size() <= 1) {
      return range.isEmpty() ? MethodHandles.empty(LOOP_TYPE) : handleOf(range.getFirst());
    }
    MethodHandle first = compose(range.subList(0, range.size() / 2));
    MethodHandle second = compose(range.subList(range.size() / 2, range.size()));
    MethodHandle sum =
        LOOKUP.findStatic(Long.class, "sum", methodType(long.class, long.class, long.class));
    return MethodHandles.foldArguments(MethodHandles.collectArguments(sum, 1, second), first);
  }

  private MethodHandle handleOf(Step<C> step) throws ReflectiveOperationException {
    return switch (step) {
      case OnValue<C> it ->
          withGetter(bind(ValueFunction.class, it.function(), Object.class), it.field());
      case OnInteger<C> it ->
          withGetter(bind(IntegerFunction.class, it.function(), long.class), it.field());
      case OnOwner<C> it -> bind(ValueFunction.class, it.function(), Object.class);
    };
  }

  /** Returns a handle that calls the function with a context and a value of the given type. */
  private static MethodHandle bind(Class<?> functionType, Object function, Class<?> valueType)
      throws ReflectiveOperationException {
    return LOOKUP
        .findVirtual(functionType, "apply", LOOP_TYPE.changeParameterType(1, valueType))
        .bindTo(function);
  }

  /** Makes a function take the object that owns the field, instead of the field's value. */
  private static MethodHandle withGetter(MethodHandle function, Field field)
      throws IllegalAccessException {
    MethodType getterType = methodType(function.type().parameterType(1), Object.class);
    return MethodHandles.filterArguments(
        function, 1, LOOKUP.unreflectGetter(field).asType(getterType));
  }
}
