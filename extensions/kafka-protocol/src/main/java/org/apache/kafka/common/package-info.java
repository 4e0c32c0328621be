/**
 * Replaces {@code TopicPartition} of {@code kafka-clients}, because a malicious client could
 * otherwise stall a node by sending topic names with equal hash codes. The build shades that
 * library and substitutes this class for the original, so the application's own Kafka clients are
 * not affected.
 */
package org.apache.kafka.common;
