package io.tidemark.scaladsl

import akka.annotation.ApiMayChange
import io.tidemark.machines
import scala.reflect.ClassTag

/**
 * Stores a class that Tidemark cannot serialize itself as a value of another class. See
 * `io.tidemark.machines.ValueConverter` for the full contract.
 *
 * {{{
 * machineType.withConverter(ValueConverter[Regex, String](_.regex, _.r))
 * }}}
 */
@ApiMayChange
final class ValueConverter private (val asJava: machines.ValueConverter[Any, Any])

@ApiMayChange
object ValueConverter {

  /** Creates a converter that stores `T` and its subclasses as `S`. Both functions must be deterministic. */
  def apply[T, S](toStored: T => S, fromStored: S => T)(implicit used: ClassTag[T], stored: ClassTag[S]): ValueConverter =
    new ValueConverter(
      machines.ValueConverter.of[Any, Any](
        used.runtimeClass.asInstanceOf[Class[Any]],
        stored.runtimeClass.asInstanceOf[Class[Any]],
        (value: Any) => toStored(value.asInstanceOf[T]),
        (form: Any) => fromStored(form.asInstanceOf[S])))
}
