package io.tidemark.serialization.internal;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A parser that notes the names of an object's fields while Jackson reads the object, because
 * Jackson does not tell which fields it has found.
 */
final class FieldNameRecorder extends JsonParserDelegate {
  /** The fields of one object, without those of nested objects. */
  static final class Recording {
    private final @Nullable Recording enclosing;
    private final int depth;
    private final List<String> names = new ArrayList<>();
    private @Nullable String typeName;

    private Recording(@Nullable Recording enclosing, int depth) {
      this.enclosing = enclosing;
      this.depth = depth;
    }

    List<String> names() {
      return names;
    }

    /** Returns the text in the field {@link SealedTypeNames#PROPERTY}, or null if there is none. */
    @Nullable String typeName() {
      return typeName;
    }
  }

  private @Nullable Recording current;
  private int depth;

  FieldNameRecorder(JsonParser parser) {
    super(parser);
  }

  /** Starts to record the object at whose beginning, or at one of whose names, the parser is. */
  Recording startRecording() throws IOException {
    Recording recording = new Recording(current, depth);
    current = recording;
    if (hasToken(JsonToken.FIELD_NAME)) {
      recording.names.add(currentName());
    }
    return recording;
  }

  void stopRecording(Recording recording) {
    current = recording.enclosing;
  }

  @Override
  public @Nullable JsonToken nextToken() throws IOException {
    JsonToken token = delegate.nextToken();
    if (token == null) {
      return null;
    }
    if (token.isStructStart()) {
      depth++;
    } else if (token.isStructEnd()) {
      depth--;
    } else if (current != null && current.depth == depth) {
      if (token == JsonToken.FIELD_NAME) {
        current.names.add(currentName());
      } else if (token == JsonToken.VALUE_STRING
          && SealedTypeNames.PROPERTY.equals(currentName())) {
        current.typeName = getText();
      }
    }
    return token;
  }

  @Override
  public @Nullable JsonToken nextValue() throws IOException {
    JsonToken token = nextToken();
    return token == JsonToken.FIELD_NAME ? nextToken() : token;
  }

  @Override
  public @Nullable String nextFieldName() throws IOException {
    return nextToken() == JsonToken.FIELD_NAME ? currentName() : null;
  }

  @Override
  public @Nullable String nextTextValue() throws IOException {
    return nextToken() == JsonToken.VALUE_STRING ? getText() : null;
  }

  @Override
  public JsonParser skipChildren() throws IOException {
    if (hasToken(JsonToken.START_OBJECT) || hasToken(JsonToken.START_ARRAY)) {
      depth--;
    }
    return super.skipChildren();
  }
}
