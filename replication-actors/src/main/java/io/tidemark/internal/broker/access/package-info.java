/**
 * How other code in the same process, such as the Kafka protocol and management, reaches the
 * broker, and how its requests are authorized. Start with {@code BrokerApi}.
 */
package io.tidemark.internal.broker.access;
