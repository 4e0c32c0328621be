package io.tidemark.management.internal.status;

import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import java.io.IOException;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * A number of the status that may be unknown, such as a group's lag in a partition without a
 * leader. Operators read 0 as good news, so this type has no default value: a sum with an unknown
 * part is unknown, JSON gets null, and a metric gets NaN.
 */
@JsonDeserialize(using = Figure.Deserializer.class)
public sealed interface Figure {
  /** Sorts unknown figures first, and then the largest. */
  Comparator<Figure> WORST_FIRST = Comparator.comparingDouble(Figure::toMetric).reversed();

  record Known(@JsonValue long value) implements Figure {}

  record Unknown() implements Figure {
    @JsonValue
    @Nullable Long toJson() {
      return null;
    }
  }

  static Figure of(long value) {
    return new Known(value);
  }

  static Figure unknown() {
    return new Unknown();
  }

  default Figure plus(Figure other) {
    return this instanceof Known(long left) && other instanceof Known(long right)
        ? of(left + right)
        : unknown();
  }

  /** Returns the value for a gauge, which is NaN if it is unknown. */
  default double toMetric() {
    return this instanceof Known(long value) ? (double) value : Double.NaN;
  }

  /** Reads a number or null, for the command line. */
  final class Deserializer extends JsonDeserializer<Figure> {
    @Override
    public Figure deserialize(JsonParser json, DeserializationContext context) throws IOException {
      return of(json.getLongValue());
    }

    @Override
    public Figure getNullValue(DeserializationContext context) {
      return unknown();
    }
  }
}
