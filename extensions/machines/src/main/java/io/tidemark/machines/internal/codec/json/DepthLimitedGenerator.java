package io.tidemark.machines.internal.codec.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import io.tidemark.machines.internal.codec.schema.CodecException;
import java.io.IOException;

/**
 * Limits written JSON to 1,000 levels of nesting if the application uses a Jackson version before
 * 2.16. Later versions enforce this limit themselves. Without the limit, a cyclic value would
 * overflow the stack, and a very deep value would become unreadable when the application upgrades
 * Jackson.
 */
final class DepthLimitedGenerator extends JsonGeneratorDelegate {
  private static final int MAX_DEPTH = 1_000;

  private int depth;

  DepthLimitedGenerator(JsonGenerator generator) {
    super(generator, /* delegateCopyMethods= */ false);
  }

  @Override
  public void writeStartArray() throws IOException {
    incrementDepth();
    super.writeStartArray();
  }

  @Override
  public void writeEndArray() throws IOException {
    depth--;
    super.writeEndArray();
  }

  @Override
  public void writeStartObject() throws IOException {
    incrementDepth();
    super.writeStartObject();
  }

  @Override
  public void writeEndObject() throws IOException {
    depth--;
    super.writeEndObject();
  }

  private void incrementDepth() {
    if (++depth > MAX_DEPTH) {
      throw new CodecException(
          "its nesting depth exceeds %s levels; use a flatter structure without cycles", MAX_DEPTH);
    }
  }
}
