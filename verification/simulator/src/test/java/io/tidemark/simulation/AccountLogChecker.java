package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.LISTS_MATCH_STATE;
import static io.tidemark.simulation.engine.ClusterInvariant.MESSAGES_ARE_NOT_LOST;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.machines.internal.core.lists.ListRecord;
import io.tidemark.machines.internal.core.messaging.SimMachines;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.model.AccountPosting;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Replays the committed log of one partition of {@link AccountMachine}s, the simulator's bank
 * accounts, to compute the balances that every replica must have.
 *
 * <p>A backup or a failover can happen between any two batches, so each batch must be consistent by
 * itself. It must contain the outgoing messages of its events. Afterwards, each fully built list,
 * which is an index such as "rich", must name exactly the accounts that meet its condition.
 */
public final class AccountLogChecker {
  public final PartitionId partition;

  /** The sent messages for which this log has no acknowledgement yet. */
  final List<MessageEnvelope> pending = new ArrayList<>();

  private final LogOracle log;
  private final Map<String, Long> balances = new TreeMap<>();
  private final Map<String, Set<String>> entries = new HashMap<>();

  /** The version of the code that has filled each list. */
  private final Map<String, Integer> listVersions = new TreeMap<>();

  private long nextOffset;

  /** Messages that the events of this batch have sent, and whose records are still missing. */
  private int missingMessageRecords;

  AccountLogChecker(PartitionId partition, LogOracle log) {
    this.partition = partition;
    this.log = log;
  }

  /**
   * Applies and checks the batches that were committed since the last call, and passes each of
   * their records to the reader.
   */
  void update(Consumer<Record> reader) {
    while (nextOffset < log.end()) {
      RecordBatch batch = log.batchAt(nextOffset).batch();
      batch.records().forEach(reader.andThen(this::add));
      nextOffset = batch.nextOffset();
      if (missingMessageRecords != 0) {
        throw new InvariantViolation(
            MESSAGES_ARE_NOT_LOST,
            "%s lacks %s messages at %s".formatted(partition, missingMessageRecords, nextOffset));
      }
      listVersions.keySet().forEach(it -> checkList(it, List.copyOf(entriesOf(it)), "the log"));
    }
  }

  /** Decodes the record's event, or returns null if the record does not store an event. */
  static AccountPosting eventOf(Record record) {
    Payload event = MachineRecords.eventOf(record.value(), record.headers());
    return event == null ? null : AccountPosting.of(event);
  }

  private void add(Record record) {
    AccountPosting event = eventOf(record);
    ListRecord entry = ListRecord.of(record);
    if (event != null) {
      balances.merge(event.account(), (long) event.verb().amount, Long::sum);
      missingMessageRecords += event.verb().messages;
    } else if (SimMachines.isMessage(record)) {
      MessageEnvelope sent = MessageEnvelope.read(record.value());
      pending.add(sent);
      // A failure is sent by an operator's discard, and not by an event.
      missingMessageRecords -=
          AccountPosting.of(sent.payload()).verb() == AccountPosting.Verb.BOUNCED ? 0 : 1;
    } else if (entry != null && entry.machineId().isEmpty()) {
      int version = SimMachines.listVersionOf(record);
      listVersions.compute(entry.listName(), (list, old) -> version > 0 ? version : null);
    } else if (entry != null && entry.isPresent()) {
      entriesOf(entry.listName()).add(entry.machineId());
    } else if (entry != null) {
      entriesOf(entry.listName()).remove(entry.machineId());
    }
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
