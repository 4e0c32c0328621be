/**
 * The parts that the handlers of Kafka's APIs share: settings, error codes, and calls to the
 * controller and the coordinators. No handler is here. Start with {@code KafkaErrors} and {@code
 * RequestExchange}.
 */
package io.tidemark.internal.kafka.common;
