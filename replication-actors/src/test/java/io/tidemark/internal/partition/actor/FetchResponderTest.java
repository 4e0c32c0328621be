package io.tidemark.internal.partition.actor;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.replication.ReplicaEffect;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class FetchResponderTest {
  @Test
  void every_failed_timestamp_search_gets_an_error_but_only_the_first_is_logged() {
    var responder =
        new FetchResponder(
            /* context= */ null,
            () -> "orders-0",
            /* broker= */ 1,
            /* log= */ null,
            /* pendingRequests= */ null);
    Logger logger = (Logger) LoggerFactory.getLogger(NodeLoggerNames.REPLICA);
    Level level = logger.getLevel();
    var lines = new ListAppender<ILoggingEvent>();
    lines.start();
    logger.setLevel(Level.ERROR);
    logger.addAppender(lines);
    try {
      for (long timestamp = 1; timestamp <= 3; timestamp++) {
        var search =
            new ReplicaEffect.SearchAndRespond(
                /* token= */ 0,
                ListOffsetsResponse.of(-1, null),
                timestamp,
                /* limitOffset= */ 10,
                /* log= */ null);
        assertThat(responder.handleSearchFailure(search, new IOException("bad sector")).error())
            .isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
      }
    } finally {
      logger.detachAppender(lines);
      logger.setLevel(level);
    }

    assertThat(lines.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .containsExactly("cannot search orders-0 on broker 1 for time 1; readers retry");
  }
}
