/**
 * The port for Kafka's clients: it reads their requests, and routes each to the handler of its API.
 * The handler of a new Kafka API goes into {@code partition}, {@code group}, {@code transaction} or
 * {@code admin} below, and is registered in {@code RequestRouter} or {@code AdminApis}. Start with
 * {@code KafkaPort}.
 */
package io.tidemark.internal.kafka;
