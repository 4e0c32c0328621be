/**
 * Contains the code that the Kafka listener and its request handlers share.
 *
 * <p>{@code KafkaSettings} and {@code KafkaSecurity} configure the listener. {@code TopicResolver}
 * and {@code KafkaErrors} translate identifiers and error codes. The three {@code *Gateway} classes
 * call the controller and the group and transaction coordinators. When a Kafka request needs
 * several internal requests, {@code SequentialRequests} runs them one at a time, {@code
 * ConcurrentSteps} runs a limited number at once, or {@code ResponseCountdown} waits for all.
 */
package io.tidemark.internal.kafka.common;
