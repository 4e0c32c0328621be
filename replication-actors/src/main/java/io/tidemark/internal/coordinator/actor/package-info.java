/**
 * The actor that runs a broker's coordinators, and sends their requests to the leaders of
 * partitions. The decisions are in {@code coordinator} and its other packages. Start with {@code
 * CoordinatorRuntimeActor}.
 */
package io.tidemark.internal.coordinator.actor;
