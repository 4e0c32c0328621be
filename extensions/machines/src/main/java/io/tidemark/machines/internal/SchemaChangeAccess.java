package io.tidemark.machines.internal;

import static java.util.Objects.requireNonNull;

import io.tidemark.machines.internal.codec.schema.SchemaChangeStep;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lets Tidemark's other packages read the individual changes, such as added or renamed fields, that
 * an application has declared in a {@code SchemaChange}, without making them public API.
 */
public final class SchemaChangeAccess {
  private static volatile @Nullable Function<Object, List<SchemaChangeStep>> accessor;

  private SchemaChangeAccess() {}

  /**
   * Registers the accessor. {@code SchemaChange} calls this method when its class is initialized.
   */
  public static void setAccessor(Function<Object, List<SchemaChangeStep>> stepsOfChange) {
    accessor = stepsOfChange;
  }

  /**
   * Returns the steps of a {@code SchemaChange}. The parameter is an {@code Object} so that this
   * package does not depend on the API.
   */
  public static List<SchemaChangeStep> stepsOf(Object schemaChange) {
    return requireNonNull(
            accessor, "SchemaChange registers its accessor before any instance exists")
        .apply(schemaChange);
  }
}
