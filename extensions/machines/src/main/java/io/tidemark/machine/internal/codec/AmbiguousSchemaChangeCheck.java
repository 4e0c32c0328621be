package io.tidemark.machine.internal.codec;

import io.tidemark.machine.internal.codec.json.ConvertedFormat;
import io.tidemark.machine.internal.codec.json.JsonFormatResolver;
import io.tidemark.machine.internal.codec.json.JsonFormatRunner;
import io.tidemark.machine.internal.codec.json.ObjectFormat;
import io.tidemark.machine.internal.codec.json.PolymorphicFormat;
import io.tidemark.machine.internal.codec.schema.CodecException;
import io.tidemark.machine.internal.codec.schema.EnumConstants;
import io.tidemark.machine.internal.codec.schema.JsonFormat;
import io.tidemark.machine.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machine.internal.codec.schema.SchemaHistory;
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
  private static final int SAMPLES = 8;

  private AmbiguousSchemaChangeCheck() {}

  /** Throws if JSON that a class had before one of the schema changes could be silently misread by code that has a later form of the class, but lacks those changes. */
  static void refuse(SchemaHistory changes, ClassLoader loader) {
    List<SchemaChangeStep> all = changes.all();
    List<JsonFormatResolver> before =
        IntStream.rangeClosed(0, all.size())
            .mapToObj(
                i ->
                    new JsonFormatResolver(
                        new SchemaHistory(all.subList(i, all.size()), changes.converters()),
                        PolymorphicFormat.Others.ALL,
                        loader))
            .toList();
    for (int last = 0; last < all.size(); last++) {
      Class<?> type = all.get(last).type();
      if (!changes.ofContent(type).contains(all.get(last))) {
        continue;
      }
      Set<Class<?>> line = new HashSet<>(Set.of(type));
      for (int first = last; first >= 0; first--) {
        SchemaChangeStep step = all.get(first);
        if (!line.contains(step.type())) {
          continue;
        }
        if (step instanceof SchemaChangeStep.Converted conversion) {
          line.add(conversion.from());
        }
        if (isSilentlyMisread(
            type, before.get(first), before.get(last + 1), all.subList(first, all.size()))) {
          throw new CodecException(
              "code without the steps for %s from version %s would read older data as other values; give a field or constant with a new meaning or unit a new name",
              type.getSimpleName(), step.version());
        }
      }
    }
  }

  /** Returns whether code without the schema changes would accept a class's old JSON, but read another value from it than code with the changes. */
  private static boolean isSilentlyMisread(
      Class<?> type,
      JsonFormatResolver with,
      JsonFormatResolver without,
      List<SchemaChangeStep> steps) {
    JsonFormat former = with.ofClass(type);
    JsonFormat present = without.ofClass(type);
    if (ConvertedFormat.haveOtherNames(former, present)) {
      return false;
    }
    if (former instanceof ObjectFormat one && present instanceof ObjectFormat other) {
      return one.isMistakenFor(other);
    }
    List<String> constants =
        steps.stream().flatMap(AmbiguousSchemaChangeCheck::constantsOf).distinct().toList();
    boolean isTried = false;
    for (int i = 0; i < SAMPLES + constants.size(); i++) {
      String json = new JsonSampleGenerator(i, constants, with).of(former);
      Object value = JsonFormatRunner.tryRead(former, json);
      if (value != null && JsonFormatRunner.misreads(present, json, value)) {
        return true;
      }
      isTried |= value != null;
    }
    // If the application's code has rejected every sample, assume that objects with the same field
    // names would be misread.
    return !isTried
        && ConvertedFormat.fieldsOf(former) != null
        && ConvertedFormat.fieldsOf(present) != null;
  }

  /** Returns the names of the enum constants that JSON from before a schema change may contain. */
  private static Stream<String> constantsOf(SchemaChangeStep step) {
    if (step instanceof SchemaChangeStep.RenamedField rename
        && EnumConstants.isEnum(rename.type())) {
      return Stream.concat(
          Stream.of(rename.from()), JsonSampleGenerator.constantsOf(rename.type()));
    }
    return step instanceof SchemaChangeStep.Converted conversion
        ? JsonSampleGenerator.constantsOf(conversion.from())
        : Stream.empty();
  }
}
