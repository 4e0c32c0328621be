package io.tidemark.management.internal.status.diagnosis;

import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.MachineReplicaReport;
import io.tidemark.management.internal.status.MachineSummary;
import io.tidemark.management.internal.status.QuantityFormatter;
import io.tidemark.management.internal.status.diagnosis.Problem.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reports <em>parked timers</em> in the cluster's status: the timers of state machines whose
 * command has failed, and which are kept for a later retry.
 *
 * <p>Each state machine type gets one problem with a count and an example, however many state
 * machines are affected. Scheduled jobs use parked timers to show both failing and overdue runs.
 * These are reported separately, so that a failing job does not hide one that hangs.
 */
final class ParkedWorkDiagnosis {
  /** The command of the timer with which a scheduled job shows that a run is overdue. */
  private static final String OVERDUE_RUN = "OverdueRun";

  private static final Pattern STACK_FRAME = Pattern.compile(" at [^ (]++\\([^()]*+\\)");
  private static final int MAX_REASON_LENGTH = 600;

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

  /** Adds the problems for one type, from the reports of its partitions' leaders. */
  private static void addProblems(
      String type, List<MachinesStatus> partitions, List<Problem> problems) {
    long count = partitions.stream().mapToLong(MachinesStatus::parked).sum();
    List<ParkedWorkEntry> examples =
        partitions.stream().flatMap(it -> it.oldestParked().stream()).toList();
    if (type.equals(TopicName.JOBS_TYPE)) {
      addJobProblems(count, examples, problems);
      return;
    }
    problems.add(
        Kind.WORK_PARKED
            .of(
                "%s of type '%s' %s parked.",
                QuantityFormatter.count(count, "timer"), type, count == 1 ? "is" : "are")
            .withDetails(examples.isEmpty() ? "" : describeTimer(examples.get(0), count)));
  }

  private static String describeTimer(ParkedWorkEntry timer, long count) {
    return "%s '%s' (%s) of state machine '%s' failed: %s"
        .formatted(
            count == 1 ? "Timer" : "For example, timer",
            timer.key(),
            timer.command(),
            timer.id(),
            shortReasonOf(timer));
  }

  /** Adds one problem for the scheduled jobs that fail, and one for those that are overdue. */
  private static void addJobProblems(
      long count, List<ParkedWorkEntry> examples, List<Problem> problems) {
    Optional<ParkedWorkEntry> overdue =
        examples.stream().filter(it -> it.command().equals(OVERDUE_RUN)).findFirst();
    Optional<ParkedWorkEntry> failing =
        examples.stream().filter(it -> !it.command().equals(OVERDUE_RUN)).findFirst();
    String subject;
    if (overdue.isPresent() && failing.isPresent()) {
      // The leader reports only the sum of both kinds.
      subject = "At least 1 scheduled job is";
    } else {
      subject = QuantityFormatter.count(count, "scheduled job") + (count == 1 ? " is" : " are");
    }
    if (failing.isPresent() || overdue.isEmpty()) {
      problems.add(
          Kind.WORK_PARKED
              .of("%s failing.", subject)
              .withDetails(failing.map(it -> describeRun(it, count)).orElse("")));
    }
    overdue.ifPresent(
        run ->
            problems.add(
                Kind.JOB_OVERDUE.of("%s overdue.", subject).withDetails(describeRun(run, count))));
  }

  private static String describeRun(ParkedWorkEntry timer, long count) {
    // Omit the exception's class, which says nothing about the failure. The job's timer throws it
    // only in order to be parked.
    return (count == 1 ? "Reason: " : "For example: ")
        + shortReasonOf(timer).replaceFirst("^java.lang.IllegalStateException: ", "");
  }

  /** Shortens the reason for a timer's failure to one line without stack frames. */
  private static String shortReasonOf(ParkedWorkEntry timer) {
    String line = STACK_FRAME.matcher(timer.reason()).replaceAll("").replace('\n', ' ');
    int length = Math.min(MAX_REASON_LENGTH, line.codePointCount(0, line.length()));
    return line.substring(0, line.offsetByCodePoints(0, length));
  }
}
