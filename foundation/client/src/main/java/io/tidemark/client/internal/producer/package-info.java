/**
 * The parts of a producer between the application's threads and the producer's actors: validated
 * settings, the memory limit for unacknowledged records, and the queue that hands records over.
 * Start with {@code SendQueue}.
 */
package io.tidemark.client.internal.producer;
