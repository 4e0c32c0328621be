package io.tidemark.internal.wire;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Small messages between nodes, encoded as CBOR by Jackson. Each one has a {@link Name}, and is
 * nested in a class that the setting {@code tidemark.control-messages} lists.
 */
public interface ControlMessage {
  /** The name on the wire. It is unique in all modules, and never changes after a release. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.TYPE)
  @interface Name {
    String value();
  }
}
