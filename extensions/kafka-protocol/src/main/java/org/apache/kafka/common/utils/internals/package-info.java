/**
 * Replaces the hash collection in which {@code kafka-clients} keeps the entries of a parsed
 * request, because a malicious client could otherwise stall a node by sending keys with equal hash
 * codes. The build shades that library and substitutes this class for the original, so the
 * application's own Kafka clients are not affected.
 */
package org.apache.kafka.common.utils.internals;
