package io.tidemark.machines.internal.core.lists;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.state.MachineProblems;
import io.tidemark.machines.internal.core.state.MachineStore;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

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
  private final class CommittedList {
    private final SortedIdSet ids = new SortedIdSet(memory);

    /** The version in the list's committed status record; see {@link ListRecord#versionOf}. */
    private int version = -1;
  }

  private final MachineLogic<S> logic;
  private final ReplicatedStateContext context;
  private final MachineStore<S> store;
  private final MachineProblems problems;
  private final MemoryAccount memory;
  private final Map<String, CommittedList> stored = new TreeMap<>();

  /** On the leader, a writer for each list that the code declares or the log contains. */
  private final Map<String, ListWriter<S>> writers = new TreeMap<>();

  private boolean isLeader;

  public MachineLists(
      MachineLogic<S> logic,
      ReplicatedStateContext context,
      MachineStore<S> store,
      MachineProblems problems) {
    this.logic = logic;
    this.context = context;
    this.store = store;
    this.problems = problems;
    this.memory = context.openMemoryAccount(MemoryCategory.INDEXES);
    logic.lists().keySet().forEach(it -> stored.put(it, new CommittedList()));
  }

  /** Applies a committed record, which adds or removes an ID or changes a list's status. */
  public void apply(Record record) {
    ListRecord change = ListRecord.of(record);
    if (change == null) {
      throw new IllegalStateException(
          "the record at offset " + record.offset() + " must belong to a list");
    }
    CommittedList list = stored.computeIfAbsent(change.listName(), it -> new CommittedList());
    if (change.machineId().isEmpty()) {
      list.version = ListRecord.versionOf(record);
    } else {
      list.ids.set(change.machineId(), change.isPresent());
    }
    if (isLeader) {
      writerOf(change.listName()).handleCommitted(change.machineId(), record.offset());
    }
  }

  /** Creates the lists' writers. Call this before the first command of the leader epoch. */
  public void becomeLeader(
      ReplicatedStateLog log, Function<String, @Nullable MachineState<S>> findLatestState) {
    isLeader = true;
    var leader =
        new ListBackfill.Leader<>(logic, context, log, store, findLatestState, problems, memory);
    stored.forEach(
        (name, it) -> writers.put(name, new ListWriter<>(name, it.ids, it.version, leader)));
  }

  public void stepDown() {
    isLeader = false;
    writers.values().forEach(ListWriter::close);
    writers.clear();
  }

  /** Evaluates the lists' conditions, and returns the records to append for a state change. */
  public List<ListRecord> computeChanges(MachineState<S> before, MachineState<S> after) {
    if (writers.isEmpty()) {
      return List.of();
    }
    List<ListRecord> changes = new ArrayList<>();
    writers.values().forEach(it -> it.collectChange(before, after, changes));
    return changes;
  }

  /**
   * Fails with {@code MEMORY_FULL} if memory is full and the changes add more entries than they
   * remove. An ID can thus always move between lists.
   */
  public void requireMemory(List<ListRecord> changes) {
    if (!changes.isEmpty()
        && !memory.hasRoom(0)
        && changes.stream().mapToInt(it -> it.isPresent() ? 1 : -1).sum() > 0) {
      throw new MachineFailure(ErrorCode.MEMORY_FULL, memory.rejectionMessage());
    }
  }

  public void append(List<ListRecord> changes) {
    for (int i = 0; i < changes.size(); i++) {
      writerOf(changes.get(i).listName()).append(changes.get(i));
    }
  }

  public void handleTimePassed() {
    writers.values().forEach(ListWriter::handleTimePassed);
  }

  /**
   * Returns the encoded reply to a request for a page of a list. If the list is not completely
   * built, a follower returns null, which sends the client to the leader, because only the leader
   * knows why.
   */
  public @Nullable ByteBuffer readPage(MachineCall call) {
    ListPage.Request request = MachineFailure.parseRequest(() -> ListPage.Request.decode(call));
    if (isBuilt(request.listName())) {
      int maxChars = Math.min(PAGE_CHARS, context.maxBytes() / 8);
      SortedIdSet ids = declaredList(request.listName()).ids;
      return MachineReply.encodeSuccess(
          ids.page(request.prefix(), request.afterId(), request.limit(), maxChars).encode());
    } else if (!isLeader) {
      return null;
    } else if (logic.lists().containsKey(request.listName())) {
      return writerOf(request.listName()).notBuiltFailure().encodeReply();
    }
    throw new MachineFailure(
        ErrorCode.MACHINE_UNAVAILABLE,
        "its leader's code has no such list; declare it with withList on all nodes");
  }

  /**
   * Returns whether this release declares the list, and its version has completely built the list.
   */
  private boolean isBuilt(String listName) {
    return logic.lists().containsKey(listName)
        && declaredList(listName).version == logic.settings().version()
        && !(isLeader && writerOf(listName).isBackfilling());
  }

  /** Returns all IDs of a list, or null unless the running version has completely built it. */
  public @Nullable List<String> allIds(String listName) {
    return isBuilt(listName)
        ? declaredList(listName).ids.page("", "", Integer.MAX_VALUE, Integer.MAX_VALUE).ids()
        : null;
  }

  public long heapBytes() {
    return memory.bytes();
  }

  /** Saves all committed lists, including those that this release does not declare. */
  public void writeCheckpoint(CheckpointWriter out) {
    out.fields.writeVarlong(stored.size());
    stored.forEach(
        (name, list) -> {
          out.fields.writeString(name).writeVarlong(list.version);
          list.ids.writeCheckpoint(out);
        });
  }

  public void readCheckpoint(CheckpointReader in) {
    for (long remaining = in.fields.readVarlong(); remaining > 0; remaining--) {
      CommittedList list =
          stored.computeIfAbsent(in.fields.readString(), it -> new CommittedList());
      list.version = (int) in.fields.readVarlong();
      list.ids.readCheckpoint(in);
    }
  }

  private ListWriter<S> writerOf(String listName) {
    ListWriter<S> writer = writers.get(listName);
    if (writer == null) {
      throw new IllegalStateException("the leader must have a writer for the list " + listName);
    }
    return writer;
  }

  /** Returns the committed content of a list that this release declares. */
  private CommittedList declaredList(String listName) {
    CommittedList list = stored.get(listName);
    if (list == null) {
      throw new IllegalStateException("the declared list " + listName + " must be registered");
    }
    return list;
  }
}
