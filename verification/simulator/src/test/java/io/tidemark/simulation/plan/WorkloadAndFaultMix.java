package io.tidemark.simulation.plan;

import io.tidemark.simulation.engine.SeededRandom;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Describes which workloads and kinds of faults one simulation run combines. A {@link
 * SimulationProfile} either fixes the combination or draws it from the run's seed.
 *
 * @param steps the number of events after which fault injection ends
 * @param faults the maximum number of planned faults
 * @param traits the enabled workloads, settings and families of faults
 */
public record WorkloadAndFaultMix(
    int steps, int faults, Rates rates, Set<SimulationFeature> traits) {
  private static final List<SimulationFeature> CLIENTS =
      List.of(
          SimulationFeature.RECORDS,
          SimulationFeature.TRANSACTIONS,
          SimulationFeature.MACHINES,
          SimulationFeature.LISTS,
          SimulationFeature.JOURNAL);

  /**
   * How unreliable the network is, and which kind of fault dominates.
   *
   * @param drop the probability that a message is lost
   * @param duplicate the probability that it arrives twice
   * @param late the probability that it is delayed by up to four seconds
   * @param disks how many of ten ordinary faults hit a process or its disk
   */
  public record Rates(double drop, double duplicate, double late, int disks) {
    static final Rates NONE =
        new Rates(/* drop= */ 0, /* duplicate= */ 0, /* late= */ 0, /* disks= */ 0);
    static final Rates USUAL =
        new Rates(/* drop= */ 0.005, /* duplicate= */ 0.02, /* late= */ 0.005, /* disks= */ 5);
    static final Rates HIGH =
        new Rates(/* drop= */ 0.01, /* duplicate= */ 0.02, /* late= */ 0.01, /* disks= */ 5);
    static final Rates LOSSY =
        new Rates(/* drop= */ 0.02, /* duplicate= */ 0.03, /* late= */ 0.01, /* disks= */ 0);
    static final Rates CRASHY =
        new Rates(/* drop= */ 0, /* duplicate= */ 0, /* late= */ 0.002, /* disks= */ 8);
    static final Rates LATE =
        new Rates(/* drop= */ 0.02, /* duplicate= */ 0.02, /* late= */ 0.04, /* disks= */ 0);
  }

  /**
   * Draws a random combination. Most runs get few features, so that a seed stays cheap, but each
   * pair of features is still frequent.
   */
  static WorkloadAndFaultMix draw(SeededRandom random) {
    if (random.happens(0.12)) {
      // These profiles' checks assume conditions that other features would break.
      return random
          .oneOf(
              List.of(
                  SimulationProfile.LINKS,
                  SimulationProfile.DISKS,
                  SimulationProfile.LEASES,
                  SimulationProfile.RECREATED_TOPICS,
                  SimulationProfile.REPEATED_CHANGES))
          .mix(random);
    }
    Set<SimulationFeature> traits = EnumSet.of(random.oneOf(CLIENTS));
    CLIENTS.forEach(it -> add(traits, random.happens(0.15), it));
    add(traits, random.happens(0.2), SimulationFeature.LEASES);
    add(traits, random.happens(0.15), SimulationFeature.UPGRADES);
    add(traits, hasMachines(traits) && random.happens(0.4), SimulationFeature.RELEASES);
    // These exclude each other: OPERATIONS kills a node itself, and needs short timeouts to replace
    // it.
    add(
        traits,
        random.happens(0.4),
        random.happens(0.6) ? SimulationFeature.OPERATIONS : SimulationFeature.ENDLESS);
    int steps = 1_500 + 1_200 * traits.size();
    add(traits, random.happens(0.4), SimulationFeature.COMPACTION);
    add(traits, random.happens(0.15), SimulationFeature.ARCHIVE);
    add(traits, random.happens(0.2), SimulationFeature.ARCHIVE, SimulationFeature.BACKUP);
    add(traits, random.happens(0.8), SimulationFeature.ODD);
    add(traits, random.happens(0.1), SimulationFeature.UNCLEAN);
    add(traits, random.happens(0.1), SimulationFeature.AIMED);
    add(traits, random.happens(0.15), SimulationFeature.REASSIGNMENTS);
    Rates rates =
        random.oneOf(List.of(Rates.USUAL, Rates.USUAL, Rates.HIGH, Rates.LOSSY, Rates.CRASHY));
    add(traits, random.happens(0.15), SimulationFeature.SECOND_CLUSTER);
    add(
        traits,
        traits.contains(SimulationFeature.OPERATIONS) && random.happens(0.3),
        SimulationFeature.GROWTH);
    return new WorkloadAndFaultMix(steps, 20, rates, traits);
  }

  private static void add(
      Set<SimulationFeature> traits, boolean isDrawn, SimulationFeature... more) {
    if (isDrawn) {
      traits.addAll(List.of(more));
    }
  }

  private static boolean hasMachines(Set<SimulationFeature> traits) {
    return traits.contains(SimulationFeature.MACHINES) || traits.contains(SimulationFeature.LISTS);
  }

  boolean hasMachines() {
    return hasMachines(traits);
  }

  public boolean has(SimulationFeature trait) {
    return traits.contains(trait);
  }

  /**
   * Returns whether logs may be compacted or restored from trimmed objects in this run, so that
   * they no longer contain the batches that were written.
   */
  public boolean rewritesLogs() {
    return has(SimulationFeature.COMPACTION)
        || has(SimulationFeature.ARCHIVE)
        || hasMachines()
        || has(SimulationFeature.JOURNAL);
  }

  /**
   * Returns whether the run uses tiny size limits, with which even short logs reach all code paths.
   * Runs with a permanent fault do not, because they would take hours on a slow disk.
   */
  public boolean hasTinyLimits() {
    return !has(SimulationFeature.ENDLESS);
  }
}
