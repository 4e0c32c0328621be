package io.tidemark.machine.internal.core.lists;

import org.jspecify.annotations.Nullable;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineReply;
import io.tidemark.machine.internal.core.model.MachineState;
import io.tidemark.machine.internal.core.state.MachineProblems;
import io.tidemark.machine.internal.core.state.MachineStore;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Holds and serves the lists of one partition replica. A list is a secondary index with the sorted
 * IDs of the state machines whose state meets a condition, such as all unpaid orders (E12, E13).
 *
 * <p>Only the leader evaluates conditions, and it writes the changes to the log. Every replica
 * applies these changes, even for a list that its own release does not declare yet during a rolling
 * upgrade.
 */
public final class MachineLists<S> {
  private static final int PAGE_CHARS = 32 << 10;

  /** What the log says about one list. */
  private final class Stored {
    private final SortedIdSet ids = new SortedIdSet(memory);

    /** The version in the list's committed status record; see {@link ListRecord#versionOf}. */
    private int version = -1;
  }

  private final MachineLogic<S> logic;
  private final ReplicatedStateContext host;
  private final MachineStore<S> store;
  private final MachineProblems problems;
  private final MemoryAccount memory;
  private final Map<String, Stored> stored = new TreeMap<>();

  /** On the leader, a writer for each list that the code declares or the log contains. */
  private final Map<String, ListWriter<S>> writers = new TreeMap<>();

  private boolean leads;

  public MachineLists(
      MachineLogic<S> logic,
      ReplicatedStateContext host,
      MachineStore<S> store,
      MachineProblems problems) {
    this.logic = logic;
    this.host = host;
    this.store = store;
    this.problems = problems;
    this.memory = host.memory(MemoryCategory.INDEXES);
    logic.lists().keySet().forEach(it -> stored.put(it, new Stored()));
  }

  /** Applies a committed record, which adds or removes an ID or changes a list's status. */
  public void apply(Record record) {
    ListRecord change = ListRecord.of(record);
if (change == null) { throw new IllegalStateException("the record at offset " + record.offset() + " must belong to a list"); }
    Stored list = stored.computeIfAbsent(change.list(), it -> new Stored());
    if (change.id().isEmpty()) {
      list.version = ListRecord.versionOf(record);
    } else {
      list.ids.set(change.id(), change.isPresent());
    }
    if (leads) {
      writerOf(change.list()).committed(change.id(), record.offset());
    }
  }

  /** Creates the lists' writers. Call this before the first command of the leader epoch. */
  public void lead(ReplicatedStateLog log, Function<String, @Nullable MachineState<S>> newest) {
    leads = true;
    var leader = new ListBackfill.Leader<>(logic, host, log, store, newest, problems, memory);
    stored.forEach(
        (name, it) -> writers.put(name, new ListWriter<>(name, it.ids, it.version, leader)));
  }

  public void stepDown() {
    leads = false;
    writers.values().forEach(ListWriter::close);
    writers.clear();
  }

  /** Evaluates the lists' conditions, and returns the records to append for a state change. */
  public List<ListRecord> changes(MachineState<S> before, MachineState<S> after) {
    if (writers.isEmpty()) {
      return List.of();
    }
    List<ListRecord> changes = new ArrayList<>();
    writers.values().forEach(it -> it.addChange(before, after, changes));
    return changes;
  }

  /** Fails with {@code MEMORY_FULL} if memory is full and the changes add more entries than they remove. An ID can thus always move between lists. */
  public void requireRoom(List<ListRecord> changes) {
    if (!changes.isEmpty()
        && !memory.hasRoom(0)
        && changes.stream().mapToInt(it -> it.isPresent() ? 1 : -1).sum() > 0) {
      throw new MachineFailure(ErrorCode.MEMORY_FULL, memory.refusal());
    }
  }

  public void append(List<ListRecord> changes) {
    for (int i = 0; i < changes.size(); i++) {
      writerOf(changes.get(i).list()).append(changes.get(i));
    }
  }

  public void timePassed() {
    writers.values().forEach(ListWriter::timePassed);
  }

  /** Returns the encoded reply to a request for a page of a list. If the list is not completely built, a follower returns null, which sends the client to the leader, because only the leader knows why. */
  public @Nullable ByteBuffer page(MachineCall call) {
    ListPage.Request asked = MachineFailure.parsed(() -> ListPage.Request.of(call));
    if (isFilled(asked.list())) {
      int chars = Math.min(PAGE_CHARS, host.maxBytes() / 8);
      SortedIdSet ids = declaredList(asked.list()).ids;
      return MachineReply.of(
          ids.page(asked.prefix(), asked.after(), asked.limit(), chars).encode());
    } else if (!leads) {
      return null;
    } else if (logic.lists().containsKey(asked.list())) {
      return writerOf(asked.list()).whyUnfilled().reply();
    }
    throw new MachineFailure(
        ErrorCode.MACHINE_UNAVAILABLE,
        "its leader's code has no such list; declare it with withList on all nodes");
  }

  /** Returns whether this release declares the list, and its version has completely built the list. */
  private boolean isFilled(String list) {
    return logic.lists().containsKey(list)
        && declaredList(list).version == logic.settings().version()
        && !(leads && writerOf(list).isFilling());
  }

  /** Returns all IDs of a list, or null unless the running version has completely built it. */
  public @Nullable List<String> all(String list) {
    return isFilled(list)
        ? declaredList(list).ids.page("", "", Integer.MAX_VALUE, Integer.MAX_VALUE).ids()
        : null;
  }

  public long bytes() {
    return memory.bytes();
  }

  /** Saves all committed lists, including those that this release does not declare. */
  public void writeCheckpoint(CheckpointWriter out) {
    out.fields.number(stored.size());
    stored.forEach(
        (name, list) -> {
          out.fields.text(name).number(list.version);
          list.ids.writeCheckpoint(out);
        });
  }

  public void readCheckpoint(CheckpointReader in) {
    for (long left = in.fields.number(); left > 0; left--) {
      Stored list = stored.computeIfAbsent(in.fields.text(), it -> new Stored());
      list.version = (int) in.fields.number();
      list.ids.readCheckpoint(in);
    }
  }

private ListWriter<S> writerOf(String listName) {
ListWriter<S> writer = writers.get(listName);
if (writer == null) { throw new IllegalStateException("the leader must have a writer for the list " + listName); }
return writer;
}

/** Returns the committed content of a list that this release declares. */
private Stored declaredList(String listName) {
Stored list = stored.get(listName);
if (list == null) { throw new IllegalStateException("the declared list " + listName + " must be registered"); }
return list;
}
}
