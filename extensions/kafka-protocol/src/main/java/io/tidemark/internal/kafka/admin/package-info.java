/**
 * Handles the Kafka APIs with which admin clients manage topics, settings, ACLs, quotas, users,
 * brokers and the controller quorum.
 *
 * <p>Most descriptions come from this node's copy of the cluster metadata. Changes are translated
 * and forwarded to the active controller, which decides on them, so a client can use any node.
 * {@code KafkaTopicConfigs} and {@code KafkaBrokerConfigs} map between Kafka's and Tidemark's
 * settings. Start with {@code TopicRequests}.
 */
package io.tidemark.internal.kafka.admin;
