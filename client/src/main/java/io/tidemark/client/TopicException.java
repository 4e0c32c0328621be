package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;
import org.jspecify.annotations.Nullable;

/** A request about a topic or the cluster failed. */
public final class TopicException extends TidemarkException {

  static final String NOT_AUTHORIZED = "this client is not authorized for the topic; add an ACL";

  TopicException(ErrorCode error, @Nullable String topic, String reason) {
    super(error, text(error, topic == null ? "the cluster" : "topic '" + topic + "'", reason));
  }

  /** The controller's message already contains the topic. */
  private static String text(ErrorCode error, String subject, String reason) {
    return reason.startsWith(subject)
        ? error + ": " + reason
        : "%s: %s: %s".formatted(error, subject, reason);
  }
}
