package io.tidemark.internal.kafka.common;

import org.apache.kafka.common.utils.internals.LogContext;
import org.slf4j.Logger;
import org.slf4j.helpers.NOPLogger;

/**
 * Kafka's network code would log each bad connection. {@code KafkaConnectionLoop} logs one a
 * minute.
 */
public final class SilentLogContext extends LogContext {
  @Override
  public Logger logger(Class<?> type) {
    return NOPLogger.NOP_LOGGER;
  }
}
