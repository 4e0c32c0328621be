package io.tidemark.simulation.cli;

import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.plan.SimulationProfile;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The parsed command line of {@code bin/tidemark simulate}.
 *
 * @param first the first seed, as an unsigned number
 * @param last the last seed, inclusive and unsigned
 * @param faults the indices of the planned faults to inject; null for all
 */
record SimulatorOptions(
    Task task,
    long first,
    long last,
    SimulationProfile profile,
    Set<Integer> faults,
    boolean json) {

  enum Task {
    RUN,
    RUN_ALL_PROFILES,
    REPLAY,
    SHRINK
  }

  static final String USAGE =
      "usage: tidemark simulate [--seeds A-B | --all-profiles SEED | --replay SEED | --shrink SEED]"
          + " [--profile NAME] [--faults none|I,J,…] [--json]";

  private static final List<String> TASK_OPTIONS =
      List.of("--seeds", "--all-profiles", "--replay", "--shrink");

  private static final BigInteger LARGEST = BigInteger.ONE.shiftLeft(63);

  /** Reports an invalid command line, with a one-line message for the user. */
  static final class UsageException extends Exception {
    UsageException(String message) {
      super(message);
    }
  }

  static SimulatorOptions parse(List<String> args) throws UsageException {
    SimulatorOptions options =
        new SimulatorOptions(
            Task.RUN,
            /* first= */ 1,
            /* last= */ 100,
            SimulationProfile.MIXED,
            /* faults= */ null,
            /* json= */ false);
    boolean tasked = false;
    for (int i = 0; i < args.size(); i++) {
      String name = args.get(i);
      if (name.equals("--json")) {
        options = options.withJson();
        continue;
      }
      boolean task = TASK_OPTIONS.contains(name);
      if (!task && !Set.of("--profile", "--faults").contains(name)) {
        throw new UsageException("unknown option '" + name + "'; " + USAGE);
      }
      if (++i == args.size()) {
        throw new UsageException(name + " needs a value; " + USAGE);
      }
      if (task && tasked) {
        throw new UsageException(name + ": only one of " + String.join(", ", TASK_OPTIONS));
      }
      tasked |= task;
      options = options.with(name, args.get(i));
    }
    if (options.faults != null && options.task != Task.REPLAY) {
      throw new UsageException("--faults goes with --replay only");
    }
    if (options.json && options.task != Task.RUN) {
      throw new UsageException("--json goes with --seeds only");
    }
    if (options.task == Task.RUN_ALL_PROFILES && args.contains("--profile")) {
      throw new UsageException("--profile does not go with --all-profiles");
    }
    return options;
  }

  static String help() {
    return String.join(
        System.lineSeparator(),
        USAGE,
        "Runs clusters in virtual time; one seed decides everything.",
        "  --seeds A-B          each of these, up to the first violation (default: 1-100)",
        "  --all-profiles SEED  the number of seeds that each profile declares for CI, from this seed on",
        "  --replay SEED        every step of one seed; --faults 0,3 with some of its faults only",
        "  --shrink SEED        which of its faults a violation needs",
        "  --profile NAME       " + titles(SimulationProfile.values()) + " (default: mixed)",
        "  --json               ends with one line of JSON",
        GroupSimulationCommand.USAGE,
        "Ends with 0, with 1 on a violation, with 2 on wrong arguments.");
  }

  private SimulatorOptions with(String name, String value) throws UsageException {
    return switch (name) {
      case "--seeds" -> range(value);
      case "--all-profiles" -> of(Task.RUN_ALL_PROFILES, seed(name, value), seed(name, value));
      case "--replay" -> of(Task.REPLAY, seed(name, value), seed(name, value));
      case "--shrink" -> of(Task.SHRINK, seed(name, value), seed(name, value));
      case "--profile" ->
          new SimulatorOptions(
              task, first, last, named(name, value, SimulationProfile.values()), faults, json);

      default -> new SimulatorOptions(task, first, last, profile, indices(value), json);
    };
  }

  private SimulatorOptions of(Task newTask, long from, long to) {
    return new SimulatorOptions(newTask, from, to, profile, faults, json);
  }

  /** Returns the part of {@code --all-profiles} that simulates this profile. */
  SimulatorOptions ciSeedsOf(SimulationProfile part) {
    return new SimulatorOptions(Task.RUN, first, first + part.seedsInCi() - 1, part, faults, json);
  }

  private SimulatorOptions withJson() {
    return new SimulatorOptions(task, first, last, profile, faults, true);
  }

  private SimulatorOptions range(String value) throws UsageException {
    String[] ends = value.split("-", -1);
    if (ends.length != 2) {
      throw new UsageException("--seeds " + value + ": expected a range such as 1-2000");
    }
    long from = seed("--seeds", ends[0]);
    long to = seed("--seeds", ends[1]);
    if (Long.compareUnsigned(from, to) > 0) {
      throw new UsageException("--seeds " + value + ": the first is above the last");
    }
    return of(Task.RUN, from, to);
  }

  private static long seed(String name, String value) throws UsageException {
    if (value.matches("[0-9]{1,19}") && new BigInteger(value).compareTo(LARGEST) <= 0) {
      return new BigInteger(value).longValue();
    }
    throw new UsageException(
        "%s %s: a seed is a whole number from 0 to 2^63".formatted(name, value));
  }

  private static <E extends Enum<E>> E named(String name, String value, E[] all)
      throws UsageException {
    for (E one : all) {
      if (CoverageCounters.displayName(one).equals(value)) {
        return one;
      }
    }
    throw new UsageException("%s %s: unknown; one of %s".formatted(name, value, titles(all)));
  }

  private static <E extends Enum<E>> String titles(E[] all) {
    return Arrays.stream(all).map(CoverageCounters::displayName).collect(Collectors.joining(", "));
  }

  private static Set<Integer> indices(String value) throws UsageException {
    Set<Integer> indices = new TreeSet<>();
    if (value.equals("none")) {
      return indices;
    }
    for (String index : value.split(",", -1)) {
      if (!index.matches("[0-9]{1,4}")) {
        throw new UsageException("--faults " + value + ": expected none, or such as 0,3,7");
      }
      indices.add(Integer.parseInt(index));
    }
    return indices;
  }
}
