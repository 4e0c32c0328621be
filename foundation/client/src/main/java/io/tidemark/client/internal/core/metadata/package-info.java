/**
 * The pure core that orders the metadata which a client receives from different brokers. It uses no
 * actors, clocks or I/O, so the simulator can run it.
 */
package io.tidemark.client.internal.core.metadata;
