package io.tidemark.benchmark.jraft;

import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.option.CliOptions;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.util.Endpoint;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import io.tidemark.bench.callers.Callers;
import io.tidemark.benchmark.Nodes;
import io.tidemark.benchmark.Peer;
import io.tidemark.benchmark.Plan;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The benchmark's client for state machines that are replicated with SOFAJRaft. It sends commands
 * and queries to the {@link MachineService} on the leader of each Raft group.
 *
 * <p>Tidemark's client batches commands, but JRaft has no such client, and one request per command
 * would measure only the RPC library. This class therefore allows four requests in flight per
 * group, and collects further commands for the next request.
 */
final class MachineClient implements Peer {
  private static final int REQUESTS_PER_GROUP = 4;
  private static final int ANSWER_MILLIS = 30_000;

  private final Plan plan;
  private final RpcClient client = RpcFactoryHelper.rpcFactory().createRpcClient();

  private final List<Group> groups;
  private long sent;

  MachineClient(Plan plan, List<Endpoint> endpoints) {
    this.plan = plan;

    groups =
        IntStream.range(0, plan.partitions)
            .mapToObj(it -> new Group(it, endpoints.get(it % Nodes.COUNT)))
            .toList();
    client.init(new CliOptions());
  }

  /** Starts the three servers, and returns a client when every Raft group has a leader. */
  static MachineClient start(Plan plan, Nodes nodes) throws Exception {
    List<Integer> ports = Nodes.freePorts(Nodes.COUNT);
    String addresses =
        ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
    for (int node = 0; node < Nodes.COUNT; node++) {
      List<String> arguments =
          new ArrayList<>(
              List.of(
                  Integer.toString(node),
                  addresses,
                  nodes.directory(node).toString(),
                  Integer.toString(nodes.callers.port()),
                  "--batched=" + plan.batched));
      arguments.addAll(plan.arguments(plan.partitions));
      nodes.start(node, JRaftNode.class, arguments);
    }
    List<Endpoint> endpoints = ports.stream().map(port -> new Endpoint("127.0.0.1", port)).toList();
    MachineClient peer = new MachineClient(plan, endpoints);
    try {
      nodes.await("the groups' leaders", () -> peer.stored() == 0);
      return peer;
    } catch (Exception e) {
      peer.close();
      throw e;
    }
  }

  @Override
  public void send(int partition, Consumer<Throwable> done) {
    call(partition, Calls.number((int) (sent++ / groups.size() % Plan.KEYS)), done);
  }

  /** Submits a command without waiting. The caller must limit the number in flight itself. */
  void call(int group, byte[] call, Consumer<Throwable> done) {
    groups.get(group).add(call, done);
  }

  @Override
  public long stored() throws Exception {
    int machines = Callers.COUNTERS + Callers.CUSTOMERS;
    List<byte[]> all = IntStream.range(0, machines).mapToObj(Calls::number).toList();
    long total = 0;
    for (Group group : groups) {
      Calls calls = new Calls(group.number, true, all);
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

  /** Collects the commands or queries for the next request to one Raft group. */
  private final class Group {
    private final int number;
    private final Endpoint leader;
    private final List<byte[]> calls = new ArrayList<>();
    private List<Consumer<Throwable>> waiting = new ArrayList<>();
    private int requests;

    Group(int number, Endpoint leader) {
      this.number = number;
      this.leader = leader;
    }

    synchronized void add(byte[] call, Consumer<Throwable> done) {
      calls.add(call);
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
      Calls request = new Calls(number, plan.workload.queriesMachine(), calls);
      calls.clear();
      try {
        client.invokeAsync(
            leader,
            request,
            (answer, failure) ->
                complete(batch, failure != null ? failure : ((Sums) answer).thrown()),
            ANSWER_MILLIS);
      } catch (InterruptedException | RemotingException e) {
        complete(batch, e);
      }
    }

    private void complete(List<Consumer<Throwable>> batch, Throwable failure) {
      batch.forEach(done -> done.accept(failure));

      answered();
    }
  }
}
