package io.tidemark.machines.internal.codec;

import io.tidemark.machines.internal.codec.json.ConvertedFormat;
import io.tidemark.machines.internal.codec.json.JsonFormatResolver;
import io.tidemark.machines.internal.codec.json.JsonFormatRunner;
import io.tidemark.machines.internal.codec.json.ObjectFormat;
import io.tidemark.machines.internal.codec.json.PolymorphicFormat;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.EnumConstants;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import io.tidemark.machines.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machines.internal.codec.schema.SchemaHistory;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Rejects, at startup, a schema change after which old and new JSON look alike but mean different
 * things, such as converting {@code amount} from euros to cents without renaming it.
 *
 * <p>An application declares its schema changes in code, and they are not stored in the log. If a
 * later release dropped the declaration, it would read the stored euros as cents without any error.
 * A change passes the check if the old and new field names differ, because reading would then fail.
 * Otherwise, the check looks for an old field name that now belongs to a different field, or reads
 * generated JSON with and without the change and compares the results.
 */
final class AmbiguousSchemaChangeCheck {
  private static final int SAMPLE_COUNT = 8;

  private AmbiguousSchemaChangeCheck() {}

  /**
   * Throws if JSON that a class had before one of the schema changes could be silently misread by
   * code that has a later form of the class, but lacks those changes.
   */
  static void validate(SchemaHistory changes, ClassLoader loader) {
    List<SchemaChangeStep> steps = changes.steps();
    List<JsonFormatResolver> resolversBeforeStep =
        IntStream.rangeClosed(0, steps.size())
            .mapToObj(
                i ->
                    new JsonFormatResolver(
                        new SchemaHistory(steps.subList(i, steps.size()), changes.converters()),
                        PolymorphicFormat.UndeclaredClasses.ALL,
                        loader))
            .toList();
    for (int last = 0; last < steps.size(); last++) {
      Class<?> type = steps.get(last).type();
      if (!changes.contentChangesOf(type).contains(steps.get(last))) {
        continue;
      }
      Set<Class<?>> lineage = new HashSet<>(Set.of(type));
      for (int first = last; first >= 0; first--) {
        SchemaChangeStep step = steps.get(first);
        if (!lineage.contains(step.type())) {
          continue;
        }
        if (step instanceof SchemaChangeStep.Converted conversion) {
          lineage.add(conversion.from());
        }
        if (isSilentlyMisread(
            type,
            resolversBeforeStep.get(first),
            resolversBeforeStep.get(last + 1),
            steps.subList(first, steps.size()))) {
          throw new CodecException(
              "code without the steps for %s from version %s would read older data as other values; give a field or constant with a new meaning or unit a new name",
              type.getSimpleName(), step.version());
        }
      }
    }
  }

  /**
   * Returns whether code without the schema changes would accept a class's old JSON, but read
   * another value from it than code with the changes.
   */
  private static boolean isSilentlyMisread(
      Class<?> type,
      JsonFormatResolver withChanges,
      JsonFormatResolver withoutChanges,
      List<SchemaChangeStep> steps) {
    JsonFormat oldFormat = withChanges.forClass(type);
    JsonFormat newFormat = withoutChanges.forClass(type);
    if (ConvertedFormat.haveDifferentFieldNames(oldFormat, newFormat)) {
      return false;
    }
    if (oldFormat instanceof ObjectFormat oldObject
        && newFormat instanceof ObjectFormat newObject) {
      return oldObject.isMisreadBy(newObject);
    }
    List<String> constants =
        steps.stream().flatMap(AmbiguousSchemaChangeCheck::constantsOf).distinct().toList();
    boolean hasValidSample = false;
    for (int i = 0; i < SAMPLE_COUNT + constants.size(); i++) {
      String json = new JsonSampleGenerator(i, constants, withChanges).sampleOf(oldFormat);
      Object value = JsonFormatRunner.tryRead(oldFormat, json);
      if (value != null && JsonFormatRunner.misreads(newFormat, json, value)) {
        return true;
      }
      hasValidSample |= value != null;
    }
    // If the application's code has rejected every sample, assume that objects with the same field
    // names would be misread.
    return !hasValidSample
        && ConvertedFormat.objectFormatOf(oldFormat) != null
        && ConvertedFormat.objectFormatOf(newFormat) != null;
  }

  /** Returns the names of the enum constants that JSON from before a schema change may contain. */
  private static Stream<String> constantsOf(SchemaChangeStep step) {
    if (step instanceof SchemaChangeStep.RenamedField rename
        && EnumConstants.isEnum(rename.type())) {
      return Stream.concat(
          Stream.of(rename.from()), JsonSampleGenerator.enumConstantNames(rename.type()));
    }
    return step instanceof SchemaChangeStep.Converted conversion
        ? JsonSampleGenerator.enumConstantNames(conversion.from())
        : Stream.empty();
  }
}
