package io.tidemark.benchmark.jraft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.StateMachine;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import io.tidemark.benchmark.Plan;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Replicated counters. Each command is a log entry. All reads of a request share one ReadIndex
 * round. There are no sessions and no snapshots, so it does less work than Tidemark does.
 */
final class CounterService implements RpcProcessor<Calls> {
  private final List<Node> groups;
  private final List<AtomicLongArray> counters = new ArrayList<>();

  CounterService(List<Node> groups) {
    this.groups = groups;
  }

  /** Returns the state machine of the next group. */
  StateMachine addGroup() {
    AtomicLongArray sums = new AtomicLongArray(Plan.KEYS);
    counters.add(sums);
    return new StateMachineAdapter() {
      @Override
      public void onApply(Iterator entries) {
        for (; entries.hasNext(); entries.next()) {
          long sum = sums.incrementAndGet(entries.getData().getInt(entries.getData().position()));
          if (entries.done() instanceof Replies replies) {
            replies.add(sum, null);
          }
        }
      }
    };
  }

  @Override
  public void handleRequest(RpcContext context, Calls calls) {
    Node node = groups.get(calls.group);
    Replies replies = new Replies(context, calls.counters.length / Integer.BYTES);
    if (calls.reads) {
      read(node, calls, replies);
      return;
    }
    for (int at = 0; at < calls.counters.length; at += Integer.BYTES) {
      byte[] counter = Arrays.copyOfRange(calls.counters, at, at + Integer.BYTES);
      node.apply(new Task(ByteBuffer.wrap(counter), replies));
    }
  }

  private void read(Node node, Calls calls, Replies replies) {
    node.readIndex(
        new byte[0],
        new ReadIndexClosure() {
          @Override
          public void run(Status status, long index, byte[] context) {
            for (ByteBuffer asked = ByteBuffer.wrap(calls.counters); asked.hasRemaining(); ) {
              long sum = counters.get(calls.group).get(asked.getInt());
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
    private final RpcContext context;
    private final ByteBuffer sums;
    private String failure;

    Replies(RpcContext context, int calls) {
      this.context = context;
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
        context.sendResponse(new Sums(sums.array(), failure));
      }
    }
  }
}
