package io.tidemark.machines.internal.codec.schema;

import akka.Done;
import akka.util.ByteString;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Base64;
import java.util.BitSet;
import java.util.Currency;
import java.util.Date;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads and writes a standard class, such as {@code Long}, {@code UUID} or {@code Instant}, as a
 * single JSON string, number or boolean. The same text serves as the field name when the value is a
 * map key. {@link #ALL} lists the built-in formats.
 */
public record ScalarFormat(
    Class<?> type, Token token, Function<Object, String> print, Function<String, ?> parse)
    implements JsonFormat {
  public enum Token {
    STRING,
    NUMBER,
    BOOLEAN
  }

  /**
   * The maximum number of characters in a number, because parsing takes quadratic time. Newer
   * versions of Jackson have the same limit.
   */
  public static final int MAX_NUMBER_LENGTH = 1_000;

  private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");

  @SuppressWarnings("JavaUtilDate") // Applications still use java.util.Date.
  public static final Map<Class<?>, ScalarFormat> ALL =
      Stream.of(
              stringFormat(String.class, it -> it),
              canonicalFormat(Character.class, Token.STRING, it -> it.charAt(0)),
              canonicalFormat(Boolean.class, Token.BOOLEAN, Boolean::valueOf),
              canonicalFormat(Byte.class, Token.NUMBER, Byte::valueOf),
              canonicalFormat(Short.class, Token.NUMBER, Short::valueOf),
              canonicalFormat(Integer.class, Token.NUMBER, Integer::valueOf),
              canonicalFormat(Long.class, Token.NUMBER, Long::valueOf),
              canonicalFormat(BigInteger.class, Token.NUMBER, BigInteger::new),
              canonicalFormat(scala.math.BigInt.class, Token.NUMBER, scala.math.BigInt::apply),
              floatingPointFormat(Double.class, Double::valueOf),
              floatingPointFormat(Float.class, Float::valueOf),
              new ScalarFormat(BigDecimal.class, Token.NUMBER, Object::toString, BigDecimal::new),
              stringFormat(
                  scala.math.BigDecimal.class,
                  ScalarFormat::printDecimal,
                  ScalarFormat::parseDecimal),
              stringFormat(UUID.class, UUID::fromString),
              stringFormat(Currency.class, Currency::getInstance),
              stringFormat(URI.class, URI::create).withRoundTripCheck(),
              stringFormat(Locale.class, Locale::toLanguageTag, Locale::forLanguageTag)
                  .withRoundTripCheck(),
              stringFormat(Instant.class, Instant::parse),
              stringFormat(Duration.class, Duration::parse),
              stringFormat(Period.class, Period::parse),
              stringFormat(LocalDate.class, LocalDate::parse),
              stringFormat(LocalTime.class, LocalTime::parse),
              stringFormat(LocalDateTime.class, LocalDateTime::parse),
              stringFormat(OffsetTime.class, OffsetTime::parse),
              stringFormat(OffsetDateTime.class, OffsetDateTime::parse),
              // Do not require the text to print back identically, or stored values would become
              // unreadable when the rules of their time zone change.
              new ScalarFormat(
                      ZonedDateTime.class, Token.STRING, Object::toString, ZonedDateTime::parse)
                  .withRoundTripCheck(),
              stringFormat(ZoneId.class, ZoneId::of),
              stringFormat(ZoneOffset.class, ZoneOffset::of),
              stringFormat(Year.class, it -> Year.of(Integer.parseInt(it))),
              stringFormat(YearMonth.class, YearMonth::parse).withRoundTripCheck(),
              stringFormat(MonthDay.class, MonthDay::parse),
              stringFormat(
                      Date.class,
                      it -> Instant.ofEpochMilli(it.getTime()).toString(),
                      it -> Date.from(Instant.parse(it)))
                  .withRoundTripCheck(),
              stringFormat(
                  scala.concurrent.duration.FiniteDuration.class,
                  it ->
                      scala.concurrent.duration.FiniteDuration.apply(
                          Long.parseLong(it.split(" ")[0]), it.split(" ")[1])),
              base64Format(byte[].class, it -> it, it -> it),
              base64Format(ByteBuffer.class, ScalarFormat::bytesOf, ByteBuffer::wrap),
              base64Format(
                  ByteString.class, it -> bytesOf(it.asByteBuffer()), ByteString::fromArray),
              base64Format(BitSet.class, BitSet::toByteArray, BitSet::valueOf),
              canonicalFormat(Done.class, Token.STRING, it -> Done.done()),
              canonicalFormat(
                  scala.runtime.BoxedUnit.class, Token.STRING, it -> scala.runtime.BoxedUnit.UNIT))
          .collect(Collectors.toUnmodifiableMap(ScalarFormat::type, it -> it));

  private static <T> ScalarFormat stringFormat(Class<T> type, Function<String, T> parse) {
    return stringFormat(type, Object::toString, parse);
  }

  private static <T> ScalarFormat stringFormat(
      Class<T> type, Function<T, String> print, Function<String, T> parse) {
    return canonicalFormat(type, Token.STRING, it -> print.apply(type.cast(it)), parse);
  }

  private static <T> ScalarFormat base64Format(
      Class<T> type, Function<T, byte[]> toBytes, Function<byte[], T> fromBytes) {
    return stringFormat(
        type,
        it -> Base64.getEncoder().encodeToString(toBytes.apply(it)),
        it -> fromBytes.apply(Base64.getDecoder().decode(it)));
  }

  private static ScalarFormat canonicalFormat(
      Class<?> type, Token token, Function<String, ?> parse) {
    return canonicalFormat(type, token, Object::toString, parse);
  }

  /**
   * Creates a format that accepts only text that prints back identically. A lenient parser would
   * otherwise drop information silently after a field's type has changed.
   */
  private static ScalarFormat canonicalFormat(
      Class<?> type, Token token, Function<Object, String> print, Function<String, ?> parse) {
    return new ScalarFormat(
        type,
        token,
        print,
        text -> {
          Object value = parse.apply(text);
          return print.apply(value).equals(text) ? value : null;
        });
  }

  /** Creates a floating-point format that rejects a number if parsing it would lose precision. */
  private static ScalarFormat floatingPointFormat(Class<?> type, Function<String, ?> parse) {
    return new ScalarFormat(
        type,
        Token.NUMBER,
        Object::toString,
        text -> {
          Object value = parse.apply(text);
          String printed = value.toString();
          boolean isExact =
              printed.equals(text) || new BigDecimal(printed).compareTo(new BigDecimal(text)) == 0;
          return isExact ? value : null;
        });
  }

  /**
   * Returns a format that also parses and compares each value that it writes, for classes with rare
   * values whose text loses information.
   */
  private ScalarFormat withRoundTripCheck() {
    return new ScalarFormat(
        type,
        token,
        value -> {
          String text = print.apply(value);
          if (value.getClass() != type || !value.equals(parse.apply(text))) {
            throw new CodecException(
                "this %s has no exact text; store its parts", value.getClass().getName());
          }
          return text;
        },
        parse);
  }

  /**
   * Prints a Scala decimal, followed by its {@code MathContext} unless that is the default, because
   * the context sets the precision of later calculations.
   */
  private static String printDecimal(scala.math.BigDecimal decimal) {
    return checkNumberLength(
        decimal.mc().equals(MathContext.DECIMAL128)
            ? decimal.toString()
            : decimal + " " + decimal.mc());
  }

  private static scala.math.BigDecimal parseDecimal(String text) {
    String[] parts = checkNumberLength(text).split(" ", 2);
    return new scala.math.BigDecimal(
        new BigDecimal(parts[0]),
        parts.length == 1 ? MathContext.DECIMAL128 : new MathContext(parts[1]));
  }

  /** Returns the text of a number, or throws if it is too long to parse. */
  public static String checkNumberLength(String number) {
    if (number.length() > MAX_NUMBER_LENGTH) {
      throw new CodecException(
          "a number has %s digits; allowed: %s", number.length(), MAX_NUMBER_LENGTH);
    }
    return number;
  }

  /** Copies a buffer's remaining bytes without changing its position. */
  public static byte[] bytesOf(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(buffer.position(), bytes);
    return bytes;
  }

  /**
   * Returns a value's text without JSON quotes, or throws if the value is not of this format's
   * class.
   */
  public String textOf(Object value) {
    if (!type.isInstance(value)) {
      throw new CodecException(
          "a %s is declared as %s", value.getClass().getName(), type.getName());
    }
    return token == Token.NUMBER ? checkNumberLength(print.apply(value)) : print.apply(value);
  }

  /** Parses a value from its text, or throws if the text is not valid for this format's class. */
  public Object valueOf(String text) {
    Object value;
    try {
      value = parse.apply(token == Token.NUMBER ? checkNumberLength(text) : text);
    } catch (CodecException e) {
      throw e;
    } catch (RuntimeException e) {
      value = null;
    }
    if (value == null) {
      throw CodecException.typeMismatch(type);
    }
    return value;
  }

  @Override
  public String sample(Sampler sampler) {
    return sampler
        .pickOne(sampler.candidateTextsFor(type).filter(this::canParse))
        .map(it -> token == Token.STRING ? '"' + it + '"' : it)
        .orElse("null");
  }

  private boolean canParse(String text) {
    try {
      return parse.apply(text) != null;
    } catch (RuntimeException e) {
      return false;
    }
  }

  @Override
  public void write(Object value, JsonGenerator out) throws IOException {
    if (type == String.class && value instanceof String text) {
      out.writeString(text);
    } else if (type == Long.class && value instanceof Long number) {
      out.writeNumber(number);
    } else if (type == Integer.class && value instanceof Integer number) {
      out.writeNumber(number);
    } else {
      String text = textOf(value);
      if (token == Token.STRING || NOT_FINITE.contains(text)) {
        out.writeString(text);
      } else {
        out.writeRawValue(text);
      }
    }
  }

  @Override
  public Object read(JsonParser in) throws IOException {
    JsonToken actualToken = in.currentToken();
    if (actualToken == JsonToken.VALUE_STRING && type == String.class) {
      return in.getText();
    }
    // An old Jackson would parse a number of any length to find its type.
    if (actualToken == JsonToken.VALUE_NUMBER_INT && in.getTextLength() <= MAX_NUMBER_LENGTH) {
      if (type == Long.class && in.getNumberType() != JsonParser.NumberType.BIG_INTEGER) {
        return in.getLongValue();
      }
      if (type == Integer.class && in.getNumberType() == JsonParser.NumberType.INT) {
        return in.getIntValue();
      }
    }
    boolean isExpectedToken =
        switch (token) {
          case STRING -> actualToken == JsonToken.VALUE_STRING;
          case NUMBER -> actualToken.isNumeric() || NOT_FINITE.contains(in.getText());
          case BOOLEAN -> actualToken.isBoolean();
        };
    if (!isExpectedToken) {
      throw CodecException.typeMismatch(type);
    }
    return valueOf(in.getText());
  }
}
