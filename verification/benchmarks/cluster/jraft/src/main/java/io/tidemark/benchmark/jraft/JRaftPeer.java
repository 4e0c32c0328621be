package io.tidemark.benchmark.jraft;

import com.alipay.sofa.jraft.option.CliOptions;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.util.Endpoint;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import io.tidemark.benchmark.Nodes;
import io.tidemark.benchmark.Peer;
import io.tidemark.benchmark.Plan;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Starts three SOFAJRaft servers and appends records to them, so that JRaft's log replication can
 * be compared with Tidemark's. One Raft group takes the place of each partition. For state machine
 * workloads, {@link #start} returns a {@link MachineClient} instead.
 */
final class JRaftPeer implements Peer {
  private static final int IN_FLIGHT_PER_GROUP = 8;
  private static final int ANSWER_MILLIS = 30_000;

  private final Plan plan;
  private final List<Endpoint> endpoints;
  private final RpcClient client;
  private final Semaphore window;

  private JRaftPeer(Plan plan, List<Endpoint> endpoints) {
    this.plan = plan;
    this.endpoints = endpoints;
    window = new Semaphore(IN_FLIGHT_PER_GROUP * plan.partitions);
    client = RpcFactoryHelper.rpcFactory().createRpcClient();
    client.init(new CliOptions());
  }

  static Peer start(Plan plan, Nodes nodes) throws Exception {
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
    Peer peer =
        plan.workload.callsMachine()
            ? new MachineClient(plan, endpoints)
            : new JRaftPeer(plan, endpoints);
    try {
      nodes.await("the groups' leaders", () -> peer.stored() == 0);
      return peer;
    } catch (Exception e) {
      peer.close();
      throw e;
    }
  }

  /** Returns the node with the highest election priority, which is assumed to be the leader. */
  private Endpoint leader(int group) {
    return endpoints.get(group % Nodes.COUNT);
  }

  @Override
  public int recordsInRequest() {
    return plan.recordsInRequest();
  }

  @Override
  public void send(int partition, byte[] request, Consumer<Throwable> done) throws Exception {
    window.acquire();
    client.invokeAsync(
        leader(partition),
        new Append(partition, request),
        (answer, failure) -> {
          window.release();
          done.accept(failure != null ? failure : failure((Answer) answer));
        },
        ANSWER_MILLIS);
  }

  private static Throwable failure(Answer answer) {
    return answer.failure == null ? null : new IllegalStateException(answer.failure);
  }

  @Override
  public long stored() throws Exception {
    long bytes = 0;
    for (int group = 0; group < plan.partitions; group++) {
      Append question = new Append(group, new byte[0]);
      Answer answer = (Answer) client.invokeSync(leader(group), question, ANSWER_MILLIS);
      if (answer.failure != null) {
        throw new IllegalStateException("group " + group + ": " + answer.failure);
      }
      bytes += answer.bytes;
    }
    return bytes / plan.size;
  }

  @Override
  public void close() {
    client.shutdown();
  }
}
