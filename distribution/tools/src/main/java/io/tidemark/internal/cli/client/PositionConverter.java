package io.tidemark.internal.cli.client;

import io.tidemark.client.StartPosition;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads a position in a partition. A time needs its zone, so that every host reads it alike. */
public final class PositionConverter implements ITypeConverter<StartPosition> {
  public static final String ALLOWED =
      "beginning, end, an offset, or a time with its zone, such as 2030-01-31T09:30:00Z";

  @Override
  public StartPosition convert(String text) {
    if (text.matches("[0-9]{1,18}")) {
      return new StartPosition.At(Long.parseLong(text), /* lastEpoch= */ -1);
    }
    return switch (text) {
      case "beginning" -> new StartPosition.Earliest();
      case "end" -> new StartPosition.Latest();
      default -> since(text);
    };
  }

  /** Parses a time with its zone. RFC 3339 also allows a space instead of the T. */
  public static Instant parseTime(String text) {
    return OffsetDateTime.parse(text.replace(' ', 'T')).toInstant();
  }

  private static StartPosition since(String text) {
    try {
      return new StartPosition.Since(parseTime(text));
    } catch (DateTimeParseException e) {
      throw new TypeConversionException("'%s'; allowed: %s".formatted(text, ALLOWED));
    }
  }
}
