/**
 * Replaces the collection of Kafka's messages, which takes cubic time for colliding keys. The build
 * leaves out the original, and renames this one with the rest of the library.
 */
package org.apache.kafka.common.utils.internals;
