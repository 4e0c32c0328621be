/**
 * Replaces a class of Kafka's library whose hash collisions a client can choose. The build leaves
 * out the original, and renames this one with the rest of the library.
 */
package org.apache.kafka.common;
