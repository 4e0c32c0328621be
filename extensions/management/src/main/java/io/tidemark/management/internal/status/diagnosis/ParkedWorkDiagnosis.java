package io.tidemark.management.internal.status.diagnosis;

import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.machines.internal.core.timers.ParkedWorkCause;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.MachineReplicaReport;
import io.tidemark.management.internal.status.MachineSummary;
import io.tidemark.management.internal.status.QuantityFormatter;
import io.tidemark.management.internal.status.diagnosis.Problem.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reports <em>parked work</em> in the cluster's status: the timers, external calls and messages of
 * state machines that have failed and are kept for a later retry.
 *
 * <p>It groups the items of each state machine type by the cause of their failure, across the whole
 * cluster. An outage of a payment API thus appears as one problem with a count, however many orders
 * it affects, and does not hide a rarer failure.
 */
final class ParkedWorkDiagnosis {
  private static final int MAX_CAUSES_PER_TYPE = 10;

  private ParkedWorkDiagnosis() {}

  static List<Problem> findProblems(ClusterView view) {
    List<Problem> problems = new ArrayList<>();
    MachineSummary.leadersOf(view).stream()
        .map(MachineReplicaReport::state)
        .filter(it -> it.parked() > 0)
        .collect(Collectors.groupingBy(MachinesStatus::type, TreeMap::new, Collectors.toList()))
        .forEach((type, partitions) -> addProblems(type, partitions, problems));
    return problems;
  }

  /**
   * Adds a problem for each of the main causes of a type's parked work, and one more that counts
   * the remaining items.
   */
  private static void addProblems(
      String type, List<MachinesStatus> partitions, List<Problem> problems) {
    long unreportedItems = partitions.stream().mapToLong(MachinesStatus::parked).sum();
    for (ParkedWorkCause cause : selectMainCauses(partitions)) {
      problems.add(
          describeCause(type, cause).withWork(new Problem.Work(type, cause.id(), cause.count())));
      unreportedItems -= cause.count();
    }
    if (unreportedItems > 0) {
      problems.add(
          Kind.WORK_PARKED.of(
              "Type '%s' has %s with causes that are not shown here.",
              type, QuantityFormatter.count(unreportedItems, "more parked item")));
    }
  }

  /**
   * Selects the causes to report. The most frequent cause of each command class has priority, so
   * that one class with many different failures cannot crowd out the others.
   */
  private static List<ParkedWorkCause> selectMainCauses(List<MachinesStatus> partitions) {
    Map<String, ParkedWorkCause> byId = new TreeMap<>();
    partitions.forEach(
        status ->
            status.parkedCauses().forEach(it -> byId.merge(it.id(), it, ParkedWorkCause::plus)));
    List<ParkedWorkCause> bySize =
        byId.values().stream().sorted(Comparator.comparingLong(it -> -it.count())).toList();
    Map<String, ParkedWorkCause> largestByCommand = new LinkedHashMap<>();
    bySize.forEach(it -> largestByCommand.putIfAbsent(it.command(), it));
    return Stream.concat(largestByCommand.values().stream(), bySize.stream())
        .distinct()
        .limit(MAX_CAUSES_PER_TYPE)
        // Sort by name, because sorting by count would move the dashboard's buttons whenever the
        // counts change.
        .sorted(Comparator.comparing(ParkedWorkCause::command).thenComparing(ParkedWorkCause::id))
        .toList();
  }

  private static Problem describeCause(String type, ParkedWorkCause cause) {
    String verb = cause.count() == 1 ? "is" : "are";
    String label = cause.count() == 1 ? "Reason: " : "For example: ";
    if (type.equals(TopicName.JOBS_TYPE)) {
      String jobs = QuantityFormatter.count(cause.count(), "scheduled job");
      Problem problem =
          cause.command().equals("OverdueRun")
              ? Kind.JOB_OVERDUE.of("%s %s overdue.", jobs, verb)
              : Kind.WORK_PARKED.of("%s %s failing.", jobs, verb);
      // Omit the exception's class, which says nothing about the failure. The job's timer throws it
      // only in order to be parked.
      return problem.withDetails(
          label + cause.example().replaceFirst("^java.lang.IllegalStateException: ", ""));
    }
    return Kind.WORK_PARKED
        .of(
            "%s (%s) of type '%s' %s parked%s.",
            QuantityFormatter.count(cause.count(), cause.kind()),
            cause.command(),
            type,
            verb,
            cause.isMixed() ? " for various reasons" : "")
        .withDetails(label + cause.example());
  }
}
