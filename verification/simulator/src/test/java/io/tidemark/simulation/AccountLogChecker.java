package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.COMMANDS_RUN_ONCE_IN_ORDER;
import static io.tidemark.simulation.engine.ClusterInvariant.LISTS_MATCH_STATE;
import static io.tidemark.simulation.engine.ClusterInvariant.PENDING_WORK_FINISHES;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.machines.internal.core.lists.ListRecord;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.model.AccountPosting;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Replays the committed log of one partition of {@link AccountMachine}s, the simulator's bank
 * accounts, to compute the balances that every replica must have, and the timers that must fire.
 *
 * <p>A backup or a failover can happen between any two batches, so each batch must be consistent by
 * itself. Afterwards, each fully built list, which is an index such as "rich", must name exactly
 * the accounts that meet its condition. A timer must fire only once, and may disappear only if its
 * account cancels it or the operator discards it.
 */
final class AccountLogChecker {
  /** Identifies a timer by its account's ID and its key. */
  record TimerId(String account, String key) {
    static TimerId of(AccountPosting posting) {
      return new TimerId(posting.account(), posting.timerKey());
    }

    static TimerId of(Record timerRecord) {
      String[] parts = MachineRecords.decodeUtf8(timerRecord.key()).substring(2).split("\0");
      return new TimerId(parts[0], parts[1]);
    }
  }

  final PartitionId partition;

  private final Simulation sim;

  private final LogOracle log;
  private final Map<String, Long> balances = new TreeMap<>();
  private final Map<String, Set<String>> entries = new HashMap<>();

  /** The version of the code that has filled each list. */
  private final Map<String, Integer> listVersions = new TreeMap<>();

  private final Set<AccountPosting> events = new HashSet<>();

  /** The command of each timer that the events have started, and that has not ended yet. */
  private final Map<TimerId, AccountPosting> timers = new LinkedHashMap<>();

  /** The timers whose last record in the current batch is a tombstone. */
  private final Set<TimerId> removedTimers = new LinkedHashSet<>();

  private long nextOffset;

  AccountLogChecker(Simulation sim, PartitionId partition, LogOracle log) {
    this.sim = sim;
    this.partition = partition;
    this.log = log;
  }

  /** Applies and checks the batches that were committed since the last call. */
  void update() {
    while (nextOffset < log.end()) {
      RecordBatch batch = log.batchAt(nextOffset).batch();
      batch.records().forEach(this::add);
      nextOffset = batch.nextOffset();
      removedTimers.forEach(this::checkRemoval);
      removedTimers.clear();
      listVersions.keySet().forEach(it -> checkList(it, List.copyOf(entriesOf(it)), "the log"));
    }
  }

  private void add(Record record) {
    Payload event = MachineRecords.eventOf(record.value(), record.headers());
    ListRecord entry = ListRecord.of(record);
    if (event != null) {
      applyEvent(AccountPosting.of(event));
    } else if (MachineRecords.kindOf(record.key()) == TimerRecord.KIND) {
      if (record.value() == null) {
        removedTimers.add(TimerId.of(record));
      } else {
        removedTimers.remove(TimerId.of(record));
      }
    } else if (MachineRecords.kindOf(record.key()) == 0 && record.value() == null) {
      sim.coverage.count("account-deleted");
    } else if (entry != null && entry.machineId().isEmpty()) {
      int version = ListRecord.versionOf(record);
      listVersions.compute(entry.listName(), (list, old) -> version > 0 ? version : null);
    } else if (entry != null && entry.isPresent()) {
      entriesOf(entry.listName()).add(entry.machineId());
    } else if (entry != null) {
      entriesOf(entry.listName()).remove(entry.machineId());
    }
  }

  private void applyEvent(AccountPosting event) {
    sim.coverage.count("posting-" + event.verb());
    if (!events.add(event)) {
      throw new InvariantViolation(
          COMMANDS_RUN_ONCE_IN_ORDER, "'%s' has run twice".formatted(event));
    }
    balances.merge(event.account(), (long) event.verb().amount, Long::sum);
    TimerId timer = TimerId.of(event);
    switch (event.verb()) {
      case SCHEDULE -> timers.put(timer, event.interest());
      case CANCEL -> timers.remove(timer);
      case INTEREST -> {
        if (!timers.remove(timer, event)) {
          throw new InvariantViolation(
              COMMANDS_RUN_ONCE_IN_ORDER, "'%s' has run, but its timer had ended".formatted(event));
        }
      }
      default -> {}
    }
  }

  /** Checks that a timer has fired, was cancelled, or was discarded at the operator's request. */
  private void checkRemoval(TimerId timer) {
    AccountPosting command = timers.remove(timer);
    if (command == null) {
      return;
    }
    if (!sim.accounts.discards.contains(timer)) {
      throw new InvariantViolation(
          PENDING_WORK_FINISHES,
          "the timer of '%s' is gone, but nobody has discarded it".formatted(command));
    }
    sim.coverage.count("timer-discarded");
  }

  boolean hasRun(AccountPosting posting) {
    return events.contains(posting);
  }

  /** Returns the commands of the timers that have yet to fire. */
  Collection<AccountPosting> pendingTimers() {
    return timers.values();
  }

  private Set<String> entriesOf(String list) {
    return entries.computeIfAbsent(list, it -> new TreeSet<>());
  }

  void checkList(String list, List<String> found, Object holder) {
    Predicate<? super Long> condition = AccountMachine.listsOf(listVersions.get(list)).get(list);
    List<String> expected =
        balances.keySet().stream()
            .filter(it -> balanceOf(it) != 0 && condition.test(balanceOf(it)))
            .toList();
    if (!expected.equals(found)) {
      throw new InvariantViolation(
          LISTS_MATCH_STATE,
          "%s lists %s as '%s', but %s is committed at %s"
              .formatted(holder, found, list, balances, nextOffset));
    }
  }

  boolean hasListsOf(int version) {
    return listVersions.keySet().equals(AccountMachine.listsOf(version).keySet())
        && listVersions.values().stream().allMatch(it -> it == version);
  }

  long balanceOf(String id) {
    return balances.getOrDefault(id, 0L);
  }

  long end() {
    return nextOffset;
  }
}
