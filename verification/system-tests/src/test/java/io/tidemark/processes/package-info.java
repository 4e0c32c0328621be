/**
 * Starts JVMs and clusters of processes for the system tests, and waits for them. Tests that cut
 * the network use the conductor in {@code multijvm} instead. Start with {@code ForkedCluster}.
 */
package io.tidemark.processes;
