package io.tidemark.machines;

import akka.annotation.ApiMayChange;
import java.util.Objects;
import java.util.function.Function;

/**
 * Stores a class that Tidemark cannot serialize itself, such as a JSON tree, a Protocol Buffers
 * message or a money type, as a value of another class. Register it with {@link
 * MachineType#withConverter}.
 *
 * <pre>{@code
 * ValueConverter.of(Money.class, String.class, Money::toString, Money::parse)
 * }</pre>
 *
 * <p>Both functions must be deterministic and thread-safe. They never receive null, and must not
 * return it. Whenever Tidemark writes a value, it also converts the result back, and rejects the
 * value if the copy differs from the original.
 *
 * @param <T> the class that the application uses
 * @param <S> the class that is stored instead
 */
@ApiMayChange
public final class ValueConverter<T, S> {
  private final Class<T> type;
  private final Class<S> storedType;
  private final Function<T, S> toStored;
  private final Function<S, T> fromStored;

  private ValueConverter(
      Class<T> type, Class<S> storedType, Function<T, S> toStored, Function<S, T> fromStored) {
    this.type = Objects.requireNonNull(type, "type");
    this.storedType = Objects.requireNonNull(storedType, "storedType");
    this.toStored = Objects.requireNonNull(toStored, "toStored");
    this.fromStored = Objects.requireNonNull(fromStored, "fromStored");
  }

  /**
   * Creates a converter for a class or interface and all its subclasses.
   *
   * @param storedType a class that needs no converter itself, such as {@code String}, {@code
   *     byte[]} or a record. If it has as many type parameters as {@code type} and is not a map, it
   *     receives the type arguments with which a field declares {@code type}
   * @param fromStored also receives the contents of clients' commands, so it must treat its
   *     argument as untrusted input
   * @param <T> the class that the application uses
   * @param <S> the class that is stored instead
   */
  public static <T, S> ValueConverter<T, S> of(
      Class<T> type, Class<S> storedType, Function<T, S> toStored, Function<S, T> fromStored) {
    return new ValueConverter<>(type, storedType, toStored, fromStored);
  }

  /** Returns the class that the application uses. */
  public Class<T> type() {
    return type;
  }

  /** Returns the class that is stored instead. */
  public Class<S> storedType() {
    return storedType;
  }

  /** Returns the function that is applied when a value is written. */
  public Function<T, S> toStored() {
    return toStored;
  }

  /** Returns the function that is applied when a value is read. */
  public Function<S, T> fromStored() {
    return fromStored;
  }
}
