package io.tidemark.internal.wire;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the small actor messages between nodes, such as metadata requests, that are serialized as
 * CBOR by Jackson instead of in the binary format for record traffic. So that the serializer can
 * find it, each message class needs a {@link Name} annotation with its name on the wire, and must
 * be nested in a class that {@code tidemark.control-messages} lists.
 */
public interface ControlMessage {
  /** The name on the wire. It is unique in all modules, and never changes after a release. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.TYPE)
  @interface Name {
    String value();
  }
}
