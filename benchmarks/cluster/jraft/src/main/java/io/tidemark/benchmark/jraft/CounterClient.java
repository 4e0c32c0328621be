package io.tidemark.benchmark.jraft;

import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.option.CliOptions;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.util.Endpoint;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import io.tidemark.benchmark.Nodes;
import io.tidemark.benchmark.Peer;
import io.tidemark.benchmark.Plan;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Calls the {@link CounterService}. JRaft has no client that batches calls. This one does, as
 * Tidemark's does: a request for each call would measure only the RPC library.
 */
final class CounterClient implements Peer {
  private static final int REQUESTS_PER_GROUP = 4;
  private static final int ANSWER_MILLIS = 30_000;

  private final Plan plan;
  private final RpcClient client = RpcFactoryHelper.rpcFactory().createRpcClient();
  private final Semaphore window;
  private final List<Group> groups;

  CounterClient(Plan plan, List<Endpoint> endpoints) {
    this.plan = plan;
    window = new Semaphore(plan.inFlight);
    groups =
        IntStream.range(0, plan.partitions)
            .mapToObj(it -> new Group(it, endpoints.get(it % Nodes.COUNT)))
            .toList();
    client.init(new CliOptions());
  }

  @Override
  public int recordsInRequest() {
    return 1;
  }

  @Override
  public void send(int partition, byte[] request, Consumer<Throwable> done) throws Exception {
    window.acquire();
    groups.get(partition).add(done);
  }

  @Override
  public long stored() throws Exception {
    ByteBuffer all = ByteBuffer.allocate(Plan.KEYS * Integer.BYTES);
    IntStream.range(0, Plan.KEYS).forEach(all::putInt);
    long total = 0;
    for (Group group : groups) {
      Calls calls = new Calls(group.number, true, all.array());
      Sums answer = (Sums) client.invokeSync(group.leader, calls, ANSWER_MILLIS);
      if (answer.failure != null) {
        throw new IllegalStateException("group " + group.number + ": " + answer.failure);
      }
      for (ByteBuffer sums = ByteBuffer.wrap(answer.sums); sums.hasRemaining(); ) {
        total += sums.getLong();
      }
    }
    return total;
  }

  @Override
  public void close() {
    client.shutdown();
  }

  /** The calls that wait for a request to one group. */
  private final class Group {
    private final int number;
    private final Endpoint leader;
    private List<Consumer<Throwable>> waiting = new ArrayList<>();
    private int requests;
    private int nextCounter;

    Group(int number, Endpoint leader) {
      this.number = number;
      this.leader = leader;
    }

    synchronized void add(Consumer<Throwable> done) {
      waiting.add(done);
      flush();
    }

    private synchronized void answered() {
      requests--;
      flush();
    }

    private void flush() {
      if (requests == REQUESTS_PER_GROUP || waiting.isEmpty()) {
        return;
      }
      requests++;
      List<Consumer<Throwable>> batch = waiting;
      waiting = new ArrayList<>();
      ByteBuffer counters = ByteBuffer.allocate(batch.size() * Integer.BYTES);
      while (counters.hasRemaining()) {
        counters.putInt(nextCounter);
        nextCounter = (nextCounter + 1) % Plan.KEYS;
      }
      try {
        client.invokeAsync(
            leader,
            new Calls(number, plan.workload.queriesMachine(), counters.array()),
            (answer, failure) ->
                complete(batch, failure != null ? failure : failure((Sums) answer)),
            ANSWER_MILLIS);
      } catch (InterruptedException | RemotingException e) {
        complete(batch, e);
      }
    }

    private void complete(List<Consumer<Throwable>> batch, Throwable failure) {
      batch.forEach(done -> done.accept(failure));
      window.release(batch.size());
      answered();
    }

    private static Throwable failure(Sums answer) {
      return answer.failure == null ? null : new IllegalStateException(answer.failure);
    }
  }
}
