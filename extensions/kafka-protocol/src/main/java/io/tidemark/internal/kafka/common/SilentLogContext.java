package io.tidemark.internal.kafka.common;

import org.apache.kafka.common.utils.internals.LogContext;
import org.slf4j.Logger;
import org.slf4j.helpers.NOPLogger;

/**
 * Disables logging in the network classes that Tidemark reuses from Kafka. They log every failed
 * connection, so any client could flood the log. {@code KafkaConnectionLoop} reports such failures
 * instead, at most once a minute.
 */
public final class SilentLogContext extends LogContext {
  @Override
  public Logger logger(Class<?> type) {
    return NOPLogger.NOP_LOGGER;
  }
}
