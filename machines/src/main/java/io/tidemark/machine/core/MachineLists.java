package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.memory.MemoryAccount;
import io.tidemark.memory.MemoryUse;
import io.tidemark.record.Record;
import io.tidemark.standby.StateHost;
import io.tidemark.standby.StateLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The lists of one partition (E12, E13). Each replica keeps their committed entries, also those of
 * lists that its code lacks.
 */
final class MachineLists<S> {
  private static final int PAGE_CHARS = 32 << 10;

  /** What the log says about one list. */
  private final class Stored {
    private final SortedIds ids = new SortedIds(memory);

    /** As {@link ListRecord#versionOf} returns it. */
    private int version = -1;
  }

  private final MachineLogic<S> logic;
  private final StateHost host;
  private final MachineStore<S> store;
  private final MachineProblems problems;
  private final MemoryAccount memory;
  private final Map<String, Stored> stored = new TreeMap<>();

  /** One for each declared or stored list while it leads. */
  private final Map<String, ListWriter<S>> writers = new TreeMap<>();

  private boolean leads;

  MachineLists(
      MachineLogic<S> logic, StateHost host, MachineStore<S> store, MachineProblems problems) {
    this.logic = logic;
    this.host = host;
    this.store = store;
    this.problems = problems;
    this.memory = host.memory(MemoryUse.INDEXES);
    logic.lists().keySet().forEach(it -> stored.put(it, new Stored()));
  }

  void apply(Record record) {
    ListRecord change = ListRecord.of(record);
    Stored list = stored.computeIfAbsent(change.list(), it -> new Stored());
    if (change.id().isEmpty()) {
      list.version = ListRecord.versionOf(record);
    } else {
      list.ids.set(change.id(), change.isPresent());
    }
    if (leads) {
      writers.get(change.list()).committed(change.id(), record.offset());
    }
  }

  /** Call it before the epoch's first command. */
  void lead(StateLog log, Function<String, MachineState<S>> newest) {
    leads = true;
    var leader = new ListFill.Leader<>(logic, host, log, store, newest, problems, memory);
    stored.forEach(
        (name, it) -> writers.put(name, new ListWriter<>(name, it.ids, it.version, leader)));
  }

  void stepDown() {
    leads = false;
    writers.values().forEach(ListWriter::close);
    writers.clear();
  }

  /** Runs the application's conditions, and returns the entries that a step must write. */
  List<ListRecord> changes(MachineState<S> before, MachineState<S> after) {
    if (writers.isEmpty()) {
      return List.of();
    }
    List<ListRecord> changes = new ArrayList<>();
    writers.values().forEach(it -> it.addChange(before, after, changes));
    return changes;
  }

  /** A machine may always move from one list to another. */
  void requireRoom(List<ListRecord> changes) {
    if (!changes.isEmpty()
        && !memory.hasRoom(0)
        && changes.stream().mapToInt(it -> it.isPresent() ? 1 : -1).sum() > 0) {
      throw new CallFailure(ErrorCode.MEMORY_FULL, memory.refusal());
    }
  }

  void append(List<ListRecord> changes) {
    for (int i = 0; i < changes.size(); i++) {
      writers.get(changes.get(i).list()).append(changes.get(i));
    }
  }

  void timePassed() {
    writers.values().forEach(ListWriter::timePassed);
  }

  /** Returns null if only the leader knows the answer. */
  ByteBuffer page(MachineCall call) {
    ListPage.Request asked = CallFailure.parsed(() -> ListPage.Request.of(call));
    if (isFilled(asked.list())) {
      int chars = Math.min(PAGE_CHARS, host.maxBytes() / 8);
      SortedIds ids = stored.get(asked.list()).ids;
      return MachineReply.of(
          ids.page(asked.prefix(), asked.after(), asked.limit(), chars).encode());
    } else if (!leads) {
      return null;
    } else if (logic.lists().containsKey(asked.list())) {
      return writers.get(asked.list()).whyUnfilled().reply();
    }
    throw new CallFailure(
        ErrorCode.MACHINE_UNAVAILABLE,
        "its leader's code has no such list; declare it with withList on all nodes");
  }

  private boolean isFilled(String list) {
    return logic.lists().containsKey(list)
        && stored.get(list).version == logic.settings().version()
        && !(leads && writers.get(list).isFilling());
  }

  /** Returns null unless code of this version has filled the list. */
  List<String> all(String list) {
    return isFilled(list)
        ? stored.get(list).ids.page("", "", Integer.MAX_VALUE, Integer.MAX_VALUE).ids()
        : null;
  }
}
