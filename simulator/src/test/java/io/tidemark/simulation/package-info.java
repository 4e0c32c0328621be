/**
 * A deterministic simulation of a whole cluster in virtual time, in which one seed decides
 * everything. The {@code Simulated*} classes run the product's real cores on a network, disks and
 * clocks that fail, and the {@code *Checker} classes verify the protocol's invariants. Start with
 * {@code Simulation}.
 */
package io.tidemark.simulation;
