package io.tidemark.machine.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import java.util.Objects;

/** A class in a version in which another class stood for it. */
record ConvertedFormat(Change.Converted change, Format former) implements Format {
  /** A key of a map must stay a key of an object. */
  static Format of(Change.Converted change, Format former) {
    ConvertedFormat converted = new ConvertedFormat(change, former);
    return former instanceof Scalar text
        ? new Scalar(
            change.type(),
            text.token(),
            it -> text.textOf(converted.down(it)),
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

  @Override
  public void write(Object value, JsonGenerator out) throws IOException {
    former.write(down(value), out);
  }

  @Override
  public Object read(JsonParser in) throws IOException {
    return up(former.read(in));
  }
}
