/**
 * Decides from a profile and a seed which workloads, settings and faults a simulation has. Faults
 * are planned before the run, so that a failing run can be repeated with fewer of them. Start with
 * {@code SimulationProfile}.
 */
package io.tidemark.simulation.plan;
