package io.tidemark.example.life;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * An operation or a fault that the bank goes through. Each constant lists the steps that must
 * precede it in a full run.
 */
enum Step {
  GROW_TO_THREE,
  GROW_TO_FIVE(GROW_TO_THREE),
  SHRINK(GROW_TO_FIVE),
  DEPLOY,
  ROLL_BACK(DEPLOY),
  DEPLOY_A_BUG(ROLL_BACK),
  KILL(GROW_TO_THREE),
  PAUSE(GROW_TO_THREE),
  NETWORK_PARTITION(GROW_TO_THREE),
  REPLACE_A_DISK(GROW_TO_THREE),
  WRONG_CLOCK(GROW_TO_THREE),
  TEN_TIMES_THE_LOAD,
  STAGING_COPY,
  LOSE_THE_SITE,

  /**
   * Restores a backup without telling the ledger, to prove that the audit detects lost writes. It
   * runs only on request.
   */
  PLANT_LOST_WRITES;

  /** Groups of steps with similar durations. A short run executes one group. */
  private static final List<Set<Step>> GROUPS =
      List.of(
          Set.of(GROW_TO_FIVE, SHRINK),
          Set.of(DEPLOY, ROLL_BACK),
          Set.of(DEPLOY_A_BUG),
          Set.of(KILL, PAUSE, WRONG_CLOCK),
          Set.of(NETWORK_PARTITION, REPLACE_A_DISK, TEN_TIMES_THE_LOAD),
          Set.of(STAGING_COPY, LOSE_THE_SITE));

  private final List<Step> earlier;

  Step(Step... earlier) {
    this.earlier = List.of(earlier);
  }

  /** Returns the steps in a random order, with at most two before the cluster has three nodes. */
  static List<Step> all(Random random) {
    List<Step> life = new ArrayList<>(EnumSet.range(GROW_TO_THREE, LOSE_THE_SITE));
    do {
      Collections.shuffle(life, random);
    } while (life.indexOf(GROW_TO_THREE) > 2
        || !life.stream()
            .allMatch(it -> life.subList(0, life.indexOf(it)).containsAll(it.earlier)));
    return life;
  }

  static List<Step> few(Random random) {
    List<Step> life = all(random);
    Set<Step> group = GROUPS.get(random.nextInt(GROUPS.size()));
    return life.stream().filter(it -> it == GROW_TO_THREE || group.contains(it)).toList();
  }
}
