/**
 * The handlers of Kafka's APIs that administer topics, settings, ACLs, brokers and the quorum. They
 * only translate; the controller decides on each change. Start with {@code TopicRequests}.
 */
package io.tidemark.internal.kafka.admin;
