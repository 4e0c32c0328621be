package io.tidemark.machine.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;

/**
 * A class in a version in which another class stood for it.
 *
 * @param unconverted how code without this step would read it; null if that always fails
 */
record ConvertedFormat(Change.Converted change, Format former, Format unconverted)
    implements Format {
  /** A key of a map must stay a key of an object. */
  static Format of(Change.Converted change, Format former, Format unconverted) {
    ConvertedFormat converted =
        new ConvertedFormat(
            change, former, SilentChanges.haveOtherNames(former, unconverted) ? null : unconverted);
    return former instanceof Scalar text
        ? new Scalar(
            change.type(),
            text.token(),
            it -> converted.textOf(it, text),
            it -> converted.up(text.valueOf(it)))
        : converted;
  }

  private Object up(Object old) {
    return Objects.requireNonNull(change.up().apply(old), "Migration.convert has returned null");
  }

  private Object down(Object value) {
    Object old;
    try {
      old = change.down().apply(value);
    } catch (RuntimeException doesNotFit) {
      old = null;
    }
    if (old == null || !Values.CLASSES.match(value, up(old))) {
      throw new NeedsNewerVersion();
    }
    return old;
  }

  private String textOf(Object value, Scalar text) {
    Object old = down(value);
    if (unconverted != null) {
      unmistakable(value, old);
    }
    return text.textOf(old);
  }

  /** Returns the former JSON. The samples of {@link SilentChanges} can miss a rare value. */
  private String unmistakable(Object value, Object old) {
    String json;
    try {
      json = UTF_8.decode(ValueCodec.json("", old, former).bytes()).toString();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (SilentChanges.misreads(unconverted, json, value)) {
      throw new NeedsNewerVersion();
    }
    return json;
  }

  @Override
  public String sample(Samples samples) {
    return former.sample(samples);
  }

  @Override
  public void write(Object value, JsonGenerator out) throws IOException {
    if (unconverted == null) {
      former.write(down(value), out);
    } else {
      out.writeRawValue(unmistakable(value, down(value)));
    }
  }

  @Override
  public Object read(JsonParser in) throws IOException {
    return up(former.read(in));
  }
}
