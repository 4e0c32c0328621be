package io.tidemark.simulation;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The workloads and faults of one run.
 *
 * @param steps so many happen before the world is healed
 * @param faults how many faults are planned for them at most
 */
record Mix(int steps, int faults, Rates rates, Set<Trait> traits) {
  private static final List<Trait> CLIENTS =
      List.of(Trait.RECORDS, Trait.TRANSACTIONS, Trait.MACHINES, Trait.TRANSFERS, Trait.JOURNAL);

  /**
   * @param drop how likely a message is lost
   * @param duplicate how likely it arrives twice
   * @param late how likely it takes up to seconds
   * @param disks how many of ten faults hit a process or its disk
   */
  record Rates(double drop, double duplicate, double late, int disks) {
    static final Rates NONE = new Rates(0, 0, 0, 0);
    static final Rates USUAL = new Rates(0.005, 0.02, 0.005, 5);
    static final Rates HIGH = new Rates(0.01, 0.02, 0.01, 5);
    static final Rates LOSSY = new Rates(0.02, 0.03, 0.01, 0);
    static final Rates CRASHY = new Rates(0, 0, 0.002, 8);
    static final Rates LATE = new Rates(0.02, 0.02, 0.04, 0);
  }

  /** Most runs have few traits, so that a seed stays cheap. Each pair of them is still frequent. */
  static Mix draw(SeededRandom random) {
    if (random.happens(0.09)) {
      // These judge their faults under conditions that other traits would break.
      return random.oneOf(List.of(Profile.LINKS, Profile.DISKS, Profile.LEASES)).mix(random);
    }
    Set<Trait> traits = EnumSet.of(random.oneOf(CLIENTS));
    // Transfers need two topics, which costs too much for a further workload.
    CLIENTS.forEach(it -> add(traits, random.happens(0.15) && it != Trait.TRANSFERS, it));
    add(traits, random.happens(0.2), Trait.LEASES);
    add(traits, random.happens(0.15), Trait.UPGRADES);
    add(traits, hasMachines(traits) && random.happens(0.4), Trait.RELEASES);
    // Operations have their own node that stays dead, and need short time-outs to replace it.
    add(traits, random.happens(0.4), random.happens(0.6) ? Trait.OPERATIONS : Trait.ENDLESS);
    int steps = 1_500 + 1_200 * traits.size();
    add(traits, random.happens(0.4), Trait.COMPACTION);
    add(traits, random.happens(0.15), Trait.ARCHIVE);
    add(traits, random.happens(0.2), Trait.ARCHIVE, Trait.BACKUP);
    add(traits, random.happens(0.8), Trait.ODD);
    add(traits, random.happens(0.1), Trait.UNCLEAN);
    add(traits, random.happens(0.1), Trait.AIMED);
    Rates rates =
        random.oneOf(List.of(Rates.USUAL, Rates.USUAL, Rates.HIGH, Rates.LOSSY, Rates.CRASHY));
    add(traits, random.happens(0.15), Trait.SECOND_CLUSTER);
    add(traits, traits.contains(Trait.OPERATIONS) && random.happens(0.3), Trait.GROWTH);
    return new Mix(steps, 20, rates, traits);
  }

  private static void add(Set<Trait> traits, boolean isDrawn, Trait... more) {
    if (isDrawn) {
      traits.addAll(List.of(more));
    }
  }

  private static boolean hasMachines(Set<Trait> traits) {
    return traits.contains(Trait.MACHINES) || traits.contains(Trait.TRANSFERS);
  }

  boolean hasMachines() {
    return hasMachines(traits);
  }

  boolean has(Trait trait) {
    return traits.contains(trait);
  }

  /** Whether a log can serve other batches than were written to it, or serve them from a store. */
  boolean rewritesLogs() {
    return has(Trait.COMPACTION) || has(Trait.ARCHIVE) || hasMachines() || has(Trait.JOURNAL);
  }

  /**
   * Tiny limits make short logs take all paths. On a disk that stays slow, they would take hours.
   */
  boolean hasTinyLimits() {
    return !has(Trait.ENDLESS);
  }
}
