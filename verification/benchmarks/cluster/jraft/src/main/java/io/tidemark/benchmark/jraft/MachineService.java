package io.tidemark.benchmark.jraft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.StateMachine;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import com.alipay.sofa.jraft.util.Utils;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.benchmark.Plan;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/**
 * Runs commands and queries on a SOFAJRaft server, in the benchmark that compares JRaft with
 * Tidemark's state machines. Each Raft group replicates one instance of {@link Machines}.
 *
 * <p>Each command becomes a log entry, except in the variant {@code jraft-batched}, where all
 * commands of a request share an entry. All queries of a request share one round of Raft's
 * ReadIndex protocol. Snapshots are written so that JRaft can truncate its log, but are never
 * loaded, because no node restarts. Unlike Tidemark, this service keeps no client sessions to
 * deduplicate retries.
 */
final class MachineService implements RpcProcessor<Calls> {
  private static final String SNAPSHOT_FILE = "state.json";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Plan plan;
  private final List<Node> groups;
  private final List<Machines> states = new ArrayList<>();

  MachineService(Plan plan, List<Node> groups) {
    this.plan = plan;
    this.groups = groups;
  }

  /** Returns the state machine of the next group. */
  StateMachine addGroup() {
    Machines state = new Machines();
    states.add(state);
    return new StateMachineAdapter() {
      @Override
      public void onSnapshotSave(SnapshotWriter writer, Closure done) {
        Object copy = state.snapshot();
        Utils.runInThread(() -> done.run(save(copy, writer)));
      }

      @Override
      public void onApply(Iterator entries) {
        for (; entries.hasNext(); entries.next()) {
          for (ByteBuffer commands = entries.getData().duplicate(); commands.hasRemaining(); ) {
            long reply = state.apply(commands, commands.getShort());
            if (entries.done() instanceof Replies replies) {
              replies.add(reply, null);
            }
          }
        }
      }
    };
  }

  private static Status save(Object state, SnapshotWriter writer) {
    try (var file = new FileOutputStream(new File(writer.getPath(), SNAPSHOT_FILE))) {
      file.write(JSON.writeValueAsBytes(state));
      file.getFD().sync();
      writer.addFile(SNAPSHOT_FILE);
      return Status.OK();
    } catch (IOException e) {
      return new Status(RaftError.EIO, "cannot write the snapshot: %s", e);
    }
  }

  boolean batchesEntries() {
    return plan.batched;
  }

  void fireTimers() {
    for (int group = 0; group < groups.size(); group++) {
      if (groups.get(group).isLeader()) {
        Customers customers = states.get(group).customers();
        run(
            new Calls(group, false, customers.takeDue().stream().map(Customers::encode).toList()),
            sums -> {});
      }
    }
  }

  @Override
  public void handleRequest(RpcContext context, Calls calls) {
    run(calls, context::sendResponse);
  }

  void run(Calls calls, Consumer<Sums> answer) {
    Node node = groups.get(calls.group);
    Replies replies = new Replies(answer, calls.count);
    if (calls.reads) {
      read(node, calls, replies);
      return;
    }
    ByteBuffer all = ByteBuffer.wrap(calls.bytes);
    for (int at = 0, end; at < all.limit(); at = end) {
      end = plan.batched ? all.limit() : at + Short.BYTES + all.getShort(at);
      node.apply(new Task(ByteBuffer.wrap(Arrays.copyOfRange(calls.bytes, at, end)), replies));
    }
  }

  private void read(Node node, Calls calls, Replies replies) {
    node.readIndex(
        new byte[0],
        new ReadIndexClosure() {
          @Override
          public void run(Status status, long index, byte[] context) {
            for (ByteBuffer asked = ByteBuffer.wrap(calls.bytes); asked.hasRemaining(); ) {
              asked.getShort();
              long sum = states.get(calls.group).read(asked.getInt());
              replies.add(sum, status.isOk() ? null : status.toString());
            }
          }
        });
  }

  @Override
  public String interest() {
    return Calls.class.getName();
  }

  /** Answers a request when each of its calls has a result. */
  private static final class Replies implements Closure {
    private final Consumer<Sums> answer;
    private final ByteBuffer sums;
    private String failure;

    Replies(Consumer<Sums> answer, int calls) {
      this.answer = answer;
      this.sums = ByteBuffer.allocate(calls * Long.BYTES);
    }

    /** JRaft calls it only for an entry that was not applied. */
    @Override
    public void run(Status status) {
      add(0, status.toString());
    }

    synchronized void add(long sum, String failed) {
      failure = failure == null ? failed : failure;
      if (!sums.putLong(sum).hasRemaining()) {
        answer.accept(new Sums(sums.array(), failure));
      }
    }
  }
}
