package io.tidemark.management.internal.status.diagnosis;

import io.tidemark.management.internal.status.Severity;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A current problem of the cluster, such as a full disk, together with advice for the operator. The
 * dashboard and {@code tidemark status} list these problems, and a metric counts them.
 *
 * @param kind a machine-readable category for scripts and alerts
 * @param summary says what is wrong, without any of the application's data
 * @param text the summary, followed by details that may quote the application's data
 * @param advice says what to do
 */
public record Problem(Kind kind, Severity severity, String summary, String text, String advice) {
  /** Adds details that only callers who may read the application's data are allowed to see. */
  Problem withDetails(String details) {
    return details.isEmpty()
        ? this
        : new Problem(kind, severity, summary, summary + " " + details, advice);
  }

  /**
   * Returns this problem without its details, because IDs and exception messages may reveal the
   * application's data.
   */
  Problem withoutApplicationData() {
    boolean hasDetails = text.length() != summary.length();
    if (!hasDetails) {
      return this;
    }
    return withDetails("The details need a login that may read state machines and entities.");
  }

  /**
   * The kinds of problem in display order, with causes before their effects. {@code
   * docs/troubleshooting.md} explains each kind.
   */
  public enum Kind {
    RESTORE_PENDING(
        Severity.CRITICAL,
        "Start all voters. If the restore does not begin then, another problem names the reason."),
    RESTORING(
        Severity.INFO,
        "Wait. Repeat the command of the restore to see its progress and its errors."),
    RESTORE_CANCELLED(Severity.CRITICAL, "Start all nodes again with empty directories."),
    LEADER_LACKS_RECORDS(
        Severity.CRITICAL,
        "Keep this node's data, which may be the last good copy. The leader's disk has lost writes or is an old copy; see 'A leader lacks committed records' in docs/troubleshooting.md."),
    DISK_FAILED(
        Severity.CRITICAL,
        "Check the disk and its mount, and restart the node. If the data is lost, see \"Replace a node's data directory\" in docs/troubleshooting.md."),
    DISK_FULL(
        Severity.CRITICAL,
        "Delete records, or enlarge the disk. The node then continues by itself."),
    SERVICES_MISSING(
        Severity.WARNING,
        "Add the dependency tidemark-services to its application. During a deployment that adds it, wait."),
    NODE_DOWN(
        Severity.WARNING,
        "Start the node again. If it is gone for good, drain it, or wait: other nodes replace it after tidemark.healing.replace-down-node-after."),
    NODE_UNREACHABLE(
        Severity.WARNING,
        "Ask that node for its status, too. If it answers, check the network and firewalls between the nodes. If not, check its host."),
    NODE_FENCED(
        Severity.WARNING,
        "This is usual for some seconds after a start. If it lasts, read the node's log."),
    VOTER_LOST(
        Severity.WARNING,
        "Wait: the controller makes it a voter again when it has caught up. Stop no other voter until then."),
    NO_CONTROLLER(
        Severity.CRITICAL,
        "Start the missing voters, and check that they reach each other. If most are lost for good, see 'tidemark quorum recover'."),
    LOG_DAMAGED(
        Severity.WARNING,
        "The node fetches the lost records from the other replicas. If none has a copy, they are lost. Check the disk."),
    DISK_SLOW(
        Severity.WARNING, "Writes wait for this disk. Look for other load on it, or replace it."),
    COMPACTION_FAILED(
        Severity.WARNING,
        "No record is lost, and the node retries. Free space on its disk, and read its log."),
    COMPACTION_OVERDUE(
        Severity.WARNING,
        "Old values stay on the disk meanwhile. Remove the cause, or run a pass with TidemarkAdmin.compact."),
    OBJECT_STORE_FAILED(
        Severity.WARNING,
        "Check the store, tidemark.backup.url and the credentials. The node retries, and keeps new records on its disk meanwhile."),
    BACKGROUND_TASK_FAILED(
        Severity.WARNING, "Remove the cause; that node's log has the details. The node retries."),
    DISK_SPACE_LOW(Severity.INFO, "Delete records, or enlarge the disk."),
    FOLLOWER_BEHIND(
        Severity.WARNING,
        "Wait if the lag shrinks. If it grows, check the node's disk, CPU and network, and tidemark.replication.throttled-rate."),
    CLOCK_SKEW(
        Severity.WARNING,
        "Synchronize the clocks, for example with NTP. Timers and retention use the time that most nodes agree on."),
    PARTITIONS_LOST(
        Severity.CRITICAL,
        "Restore the cluster with tidemark.restore.from. Or run 'tidemark restore --accept-loss': they then continue with what is left, which may be nothing."),
    PARTITIONS_OFFLINE(Severity.CRITICAL, "Bring back the nodes whose replicas were in sync last."),
    UNDER_MIN_ISR(Severity.CRITICAL, "Bring back the missing replicas. Producers retry meanwhile."),
    MACHINES_NOT_STARTED(
        Severity.WARNING,
        "Start the type on each node, with Machines.init. If it is no longer used, run 'tidemark remove-machine-type' when no node runs it."),
    MACHINES_BLOCKED(
        Severity.WARNING,
        "A handler or a serializer does not return. Take a thread dump, and restart the node."),
    MACHINES_SATURATED(
        Severity.WARNING,
        "The partition runs one command at a time, and cannot run more of them. Move computation and blocking calls out of the handlers, or copy the state machines to a type with more partitions."),
    WORK_PARKED(
        Severity.WARNING,
        "Fix the cause; the leader keeps retrying. 'tidemark machine TYPE' lists the parked timers. Discard a timer if it can never succeed."),
    JOB_OVERDUE(
        Severity.WARNING,
        "Later runs wait for this one. If it hangs, retry it to start it again, or discard it to skip it. 'tidemark machine tidemark.jobs' lists the overdue runs."),
    MACHINE_FAILED(
        Severity.WARNING,
        "The state machine's data is unchanged. Requests to it fail unless another replica can read it. Deploy code that can read it to this node."),
    MACHINE_DIVERGED(
        Severity.WARNING,
        "The node takes the leader's state. Look for a clock, randomness or a changed state in the event handlers, and for a handler that the last release has changed."),
    BACKUP_FAILED(
        Severity.WARNING,
        "The controller retries, and the leaders upload lost objects again. 'tidemark backup' tries at once, and shows what it waits for."),
    SINGLE_NODE(
        Severity.WARNING,
        "List three nodes in tidemark.controller.voters, restart this node, and start the other two. Replicas and votes then follow by themselves."),
    TOO_FEW_VOTERS(
        Severity.WARNING,
        "Run three nodes with storage. They get votes by themselves, unless you have removed a voter: then call TidemarkAdmin.addVoter."),
    TOO_FEW_REPLICAS(
        Severity.WARNING,
        "Run three nodes, and wait for the moves. If you chose the number of replicas, raise it with TidemarkAdmin.reassignPartition."),
    CRITICAL_RACK(
        Severity.WARNING,
        "Run nodes in at least three racks, and wait until the controller has spread the voters and replicas. Reassign or unpin partitions that you placed by hand."),
    NO_STANDBY(
        Severity.WARNING, "Wait while the nodes load. Start each state machine type on each node."),
    DEAD_MEMBER_LISTED(
        Severity.INFO,
        "Topics and state machines are not affected. Restart the node at that address. If it is gone for good, down it with Akka's Cluster.down, JMX or Akka Management."),
    RELEASE_UNCHECKED(
        Severity.INFO,
        "If the application's code is unchanged, there is nothing to do. If an event handler has changed, confirmed states may differ: stop all nodes, and start the previous release with tidemark.skip-release-check. Do not roll back one node at a time. This notice ends after a day, or with a graceful restart."),
    VOTERS_SETTING_OUTDATED(
        Severity.INFO, "List three nodes in that setting before the node's next start."),
    BACKUP_OVERDUE(
        Severity.WARNING,
        "Check the store, and end transactions that hang. All partitions need a leader. 'tidemark backup' shows what a backup waits for."),
    RESTORE_UNFINISHED(
        Severity.WARNING,
        "Check the restored data, and raise the retention of old records that you need. If the whole cluster was restored or forked, make sure that the original cannot do the same work. Then run 'tidemark restore --finish'."),
    GROUP_STALLED(
        Severity.WARNING,
        "Read the consumer's log, and look at that record. The consumer hangs, fails on the record, or does not commit."),
    GROUP_OFFSET_BEYOND_END(
        Severity.WARNING,
        "The log has lost records, or the offset was set too high. Reset the group to an offset in the log, or it may skip records."),
    GROUP_LAG_UNKNOWN(
        Severity.WARNING,
        "This is usual for some seconds while leaders move. If it lasts, resolve the problems of nodes and partitions first."),
    GROUP_NEVER_COMMITTED(
        Severity.INFO,
        "If the consumer should commit, read its log: it may hang at its first record. A consumer that does not commit, or that waits at the log's end, looks the same."),
    GROUP_MISSED_RECORDS(
        Severity.INFO,
        "If the group needs every record, raise the topic's retention. Delete the group if it is no longer needed."),
    GROUP_EMPTY(Severity.INFO, "Start its consumers, unless the group is no longer needed."),
    DRAINED_NODE_RUNS(
        Severity.WARNING,
        "Stop the node. If you want to use it again, as after scaling up, cancel its drain on the dashboard, or send DELETE to /tidemark/api/drain?node=ID."),
    DRAINING(Severity.INFO, "Stop the node when it is drained."),
    REASSIGNMENT_IN_PROGRESS(
        Severity.INFO,
        "Wait. If the moves take too long or disturb clients, change their rate, or pause them."),
    REASSIGNMENT_WAITING(Severity.INFO, "They start by themselves when that has changed.");

    private final Severity severity;
    private final String advice;

    Kind(Severity severity, String advice) {
      this.severity = severity;
      this.advice = advice;
    }

    public Severity severity() {
      return severity;
    }

    /** Creates a problem of this kind, with a summary from a format string. */
    Problem of(String format, @Nullable Object... arguments) {
      String text = String.format(Locale.ROOT, format, arguments);
      return new Problem(this, severity, text, text, advice);
    }
  }
}
