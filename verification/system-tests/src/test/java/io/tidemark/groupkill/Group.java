package io.tidemark.groupkill;

import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.Polling;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.awaitility.core.ConditionTimeoutException;

/** The members, each in a process of its own; they come and go. */
final class Group implements AutoCloseable {
  private static final int MEMBERS = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private final ForkedCluster cluster;
  private final GroupLedger ledger;
  private final List<MemberProcess> members = new ArrayList<>();
  private int started;
  private MemberProcess leavingMember;
  private MemberProcess suspended;
  private Set<Integer> partitionsOfSuspended = Set.of();

  Group(ForkedCluster cluster, GroupLedger ledger) throws IOException, InterruptedException {
    this.cluster = cluster;
    this.ledger = ledger;
    for (int i = 0; i < MEMBERS; i++) {
      members.add(start());
    }
  }

  private MemberProcess start() throws IOException, InterruptedException {
    int number = ++started;
    return new MemberProcess(
        "member-" + number,
        cluster.dir(),
        number % 2 == 0,
        cluster.nodes().clientAddresses(),
        ledger);
  }

  private void replace(int index) throws IOException, InterruptedException {
    members.set(index, start());
    members.get(index).join();
  }

  void join() throws IOException {
    for (MemberProcess member : members) {
      member.join();
    }
  }

  List<MemberProcess> members() {
    return members;
  }

  /**
   * By turns: a member leaves in order, and one is suspended until the group takes it for dead; the
   * first comes back, and the third is killed; a new one comes in its place.
   */
  void change(int step) throws IOException, InterruptedException {
    int turn = step / MEMBERS;
    int victim = (turn + 1) % MEMBERS;
    switch (step % MEMBERS) {
      case 0 -> {
        leavingMember = members.get(turn % MEMBERS);
        leavingMember.leave();
        awaitRevocationAndResume();
        suspended = members.get((turn + 2) % MEMBERS);
        partitionsOfSuspended = ledger.assignedPartitions(suspended.session());
        suspended.suspendProcess();
      }
      case 1 -> {
        rejoin();
        members.get(victim).kill();
      }
      default -> replace(victim);
    }
  }

  private void rejoin() throws IOException, InterruptedException {
    if (leavingMember != null) {
      leavingMember.awaitLeft();
      leavingMember.join();
      leavingMember = null;
    }
  }

  private void awaitRevocationAndResume() throws IOException, InterruptedException {
    awaitTrue("the suspended member is given up", this::isRevoked);
    resumeIfRevoked();
  }

  /** Whether others have all that the suspended member had. */
  private boolean isRevoked() {
    Set<Integer> taken = new HashSet<>();
    members.stream()
        .filter(member -> member != suspended)
        .forEach(member -> taken.addAll(ledger.assignedPartitions(member.session())));
    return suspended == null || taken.containsAll(partitionsOfSuspended);
  }

  /** Lets a suspended member go on when the group has taken it for dead. */
  void resumeIfRevoked() throws IOException, InterruptedException {
    if (suspended != null && isRevoked()) {
      suspended.resumeProcess();
      suspended = null;
    }
  }

  /** After the last change: who is away comes back, and who was killed belongs to it no more. */
  void settle() throws IOException, InterruptedException {
    rejoin();
    awaitRevocationAndResume();
    members.removeIf(member -> member.session().wasKilled());
  }

  void checkAlive() {
    List<String> faults = new ArrayList<>(ledger.faults());
    for (MemberProcess member : members) {
      if (!member.isAlive() && !member.session().wasKilled()) {
        faults.add(member.name() + " has ended by itself; its log says why");
      }
    }
    if (!faults.isEmpty()) {
      throw new AssertionError(faults);
    }
  }

  /** Waits until all partitions are dealt out, to each member as many. */
  void awaitBalancedAssignment() throws InterruptedException {
    awaitTrue(
        "equal shares",
        () ->
            members.stream()
                .allMatch(
                    it ->
                        ledger.assignedPartitions(it.session()).size()
                            == SteadyWriter.PARTITIONS / members.size()));
  }

  void awaitTrue(String what, BooleanSupplier condition) {
    try {
      Polling.await(what, TIMEOUT)
          .pollInterval(Duration.ofMillis(20))
          .until(
              () -> {
                checkAlive();
                return condition.getAsBoolean();
              });
    } catch (ConditionTimeoutException e) {
      throw new AssertionError("timed out waiting for " + what + state(), e);
    }
  }

  private String state() {
    StringBuilder text = new StringBuilder();
    for (MemberProcess member : members) {
      text.append("; ")
          .append(member.name())
          .append(" has ")
          .append(ledger.assignedPartitions(member.session()));
    }
    for (int partition = 0; partition < SteadyWriter.PARTITIONS; partition++) {
      text.append("; of ")
          .append(partition)
          .append(" is missing ")
          .append(ledger.missing(Set.of(partition)));
    }
    return text.toString();
  }

  /** All at once, in order. */
  void leave() throws IOException, InterruptedException {
    for (MemberProcess member : members) {
      member.leave();
    }
    for (MemberProcess member : members) {
      member.awaitLeft();
    }
  }

  @Override
  public void close() {
    members.forEach(MemberProcess::close);
  }
}
