/**
 * The types that all parts of Tidemark's own protocol share. The subpackages define the requests,
 * responses and metadata records as plain values, and {@code internal.wire} encodes messages for
 * the network. Kafka's protocol is in the module {@code kafka-protocol}. Start with {@code
 * Request}.
 */
package io.tidemark.internal.protocol;
