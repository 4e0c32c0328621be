package io.tidemark.management.internal.status.diagnosis;

import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.Figure;
import io.tidemark.management.internal.status.GroupLag;
import io.tidemark.management.internal.status.GroupLag.Position;
import io.tidemark.management.internal.status.QuantityFormatter;
import io.tidemark.management.internal.status.diagnosis.Problem.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * Finds the problems of consumer groups for the dashboard and {@code tidemark status}: groups that
 * make no progress, offsets outside the log, and lag that is unknown.
 */
final class GroupDiagnosis {
  /** Limits the groups that are named for each kind, so that they do not bury other problems. */
  private static final int MAX_GROUPS = 5;

  private final List<GroupLag> groups;
  private final List<Problem> problems = new ArrayList<>();

  private GroupDiagnosis(List<GroupLag> groups) {
    this.groups = groups;
  }

  static List<Problem> findProblems(ClusterView view, List<GroupLag> groups) {
    GroupDiagnosis diagnosis = new GroupDiagnosis(groups);
    diagnosis.report(Kind.GROUP_STALLED, GroupDiagnosis::describeStall);
    diagnosis.report(Kind.GROUP_OFFSET_BEYOND_END, GroupDiagnosis::describeEnd);
    diagnosis.report(Kind.GROUP_NEVER_COMMITTED, GroupDiagnosis::describeStall);
    diagnosis.report(Kind.GROUP_MISSED_RECORDS, GroupDiagnosis::describeStart);
    diagnosis.report(Kind.GROUP_EMPTY, GroupDiagnosis::describeStop);
    diagnosis.checkUnknownLag(view.countUnavailableCoordinators());
    return diagnosis.problems;
  }

  /** Returns the kind of problem that a group has in a partition, if any. */
  private static Optional<Kind> kindOf(Position position) {
    return switch (position.state()) {
      // Without a commit, a consumer that hangs cannot be told from one that has started at the
      // log's end or never commits, such as a console consumer. Those must not fail the status.
      case STALLED ->
          Optional.of(position.committed() < 0 ? Kind.GROUP_NEVER_COMMITTED : Kind.GROUP_STALLED);
      case BEYOND_END -> Optional.of(Kind.GROUP_OFFSET_BEYOND_END);
      case BELOW_START -> Optional.of(Kind.GROUP_MISSED_RECORDS);
      case STOPPED -> Optional.of(Kind.GROUP_EMPTY);
      case UNKNOWN, BEHIND, UP_TO_DATE -> Optional.empty();
    };
  }

  /** Returns whether this is the most serious kind of problem in any of the group's partitions. */
  private static boolean isWorst(Kind kind, GroupLag group) {
    return group.partitions().stream()
        .flatMap(it -> kindOf(it).stream())
        .min(Comparator.naturalOrder())
        .equals(Optional.of(kind));
  }

  /** Adds a problem for each of the affected groups that lag most, and counts the others. */
  private void report(Kind kind, BiFunction<GroupLag, Position, String> describe) {
    List<GroupLag> affected =
        groups.stream()
            .filter(it -> isWorst(kind, it))
            .sorted(Comparator.comparing(GroupLag::lag, Figure.WORST_FIRST))
            .toList();
    int named = Math.min(MAX_GROUPS, affected.size());
    for (int i = 0; i < named; i++) {
      GroupLag group = affected.get(i);
      Position worst =
          group.partitions().stream()
              .filter(it -> kindOf(it).equals(Optional.of(kind)))
              .max(Comparator.comparingLong(Position::stalledMs))
              .orElseThrow();
      String others =
          i == named - 1 && named < affected.size()
              ? " The same applies to %s."
                  .formatted(QuantityFormatter.count(affected.size() - named, "more group"))
              : "";
      problems.add(kind.of("Group '%s' %s%s", group.id(), describe.apply(group, worst), others));
    }
  }

  private static String describeStall(GroupLag group, Position position) {
    return "has not moved for %s in %s, %s. %s, and a lag of %s."
        .formatted(
            QuantityFormatter.duration(position.stalledMs()),
            partitionOf(position),
            position.committed() < 0
                ? "where it has never committed"
                : "at offset " + position.committed(),
            group.members().isEmpty()
                ? "It has a consumer that joins and leaves again"
                : "It has " + QuantityFormatter.count(group.members().size(), "member"),
            lagOf(group));
  }

  private static String describeStop(GroupLag group, Position position) {
    return "has no members, and has not moved for %s. Its lag is %s."
        .formatted(QuantityFormatter.duration(position.stalledMs()), lagOf(group));
  }

  private static String describeEnd(GroupLag group, Position position) {
    return "has committed offset %s in %s, but the log ends at %s."
        .formatted(
            position.committed(),
            partitionOf(position),
            QuantityFormatter.figure(position.highWatermark()));
  }

  private static String describeStart(GroupLag group, Position position) {
    return "is at offset %s in %s, but the records before offset %s have been deleted. Its lag is %s."
        .formatted(
            position.committed(),
            partitionOf(position),
            QuantityFormatter.figure(position.startOffset()),
            lagOf(group));
  }

  private static String partitionOf(Position position) {
    return "partition %s of topic '%s'".formatted(position.partition(), position.topic());
  }

  private static String lagOf(GroupLag group) {
    return (group.lag() instanceof Figure.Known ? "" : "at least ")
        + QuantityFormatter.count(group.minLag(), "record");
  }

  private void checkUnknownLag(int unavailableCoordinators) {
    if (unavailableCoordinators > 0) {
      problems.add(
          Kind.GROUP_LAG_UNKNOWN.of(
              "No coordinator answers for %s of the groups topic. The lag of the groups there is unknown, and the list of groups may be incomplete.",
              QuantityFormatter.count(unavailableCoordinators, "partition")));
    }
    List<GroupLag> withoutLeader =
        groups.stream()
            .filter(it -> it.coordinator() != GroupLag.NO_COORDINATOR)
            .filter(it -> it.lag() instanceof Figure.Unknown)
            .toList();
    if (!withoutLeader.isEmpty()) {
      problems.add(
          Kind.GROUP_LAG_UNKNOWN.of(
              "The lag of %s, such as '%s', is unknown, because a partition has no leader that answers.",
              QuantityFormatter.count(withoutLeader.size(), "group"),
              withoutLeader.getFirst().id()));
    }
  }
}
