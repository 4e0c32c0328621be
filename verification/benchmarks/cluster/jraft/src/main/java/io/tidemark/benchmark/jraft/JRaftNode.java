package io.tidemark.benchmark.jraft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import io.tidemark.bench.callers.RemoteCallers;
import io.tidemark.benchmark.Nodes;
import io.tidemark.benchmark.Plan;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The main class of one of the three SOFAJRaft servers with which Tidemark is compared. It hosts
 * one replica of every Raft group, and handles the benchmark client's requests.
 */
public final class JRaftNode {
  private static final int REQUESTS_BYTES = 64 << 20;

  /** With a shorter timeout, the leader steps down while cold JVMs saturate a small host. */
  private static final int ELECTION_MILLIS = 8_000;

  private static final int TIMER_MILLIS = 20;

  private JRaftNode() {}

  /**
   * The arguments are the node's index, all nodes' addresses, the data directory, the port of
   * {@link RemoteCallers}, and the options of the {@link Plan}.
   */
  public static void main(String[] args) throws Exception {
    Nodes.endWithParent();
    takeWholeRequests();
    int number = Integer.parseInt(args[0]);
    List<String> addresses = List.of(args[1].split(","));
    Path directory = Path.of(args[2]);
    Plan plan = new Plan().parse(Arrays.copyOfRange(args, 4, args.length));
    PeerId self = PeerId.parsePeer(addresses.get(number));
    // JRaft's own factory would listen on all addresses.
    RpcServer server =
        new BoltRpcServer(
            new com.alipay.remoting.rpc.RpcServer(self.getIp(), self.getPort(), true));
    RaftRpcServerFactory.addRaftRequestProcessors(server);
    List<Node> groups = new ArrayList<>();
    MachineService service = new MachineService(plan, groups);
    server.registerProcessor(service);
    for (int group = 0; group < plan.partitions; group++) {
      Path storage = Files.createDirectories(directory.resolve("group-" + group));
      NodeOptions options = options(group, number, addresses, storage);
      options.getRaftOptions().setSync(plan.flush == Plan.Flush.EACH_COMMIT);
      options.setSnapshotUri(storage.resolve("snapshots").toString());
      options.setFsm(service.addGroup());
      groups.add(
          new RaftGroupService(name(group), self.copy(), options, server, true).start(false));
    }
    if (!server.init(null)) {
      throw new IllegalStateException("the server has not started on " + self);
    }
    var others =
        new MachineClient(
            plan, addresses.stream().map(it -> PeerId.parsePeer(it).getEndpoint()).toList());
    RemoteCallers.serve(
        Integer.parseInt(args[3]), load -> new NodeCalls(number, plan.partitions, service, others));
    while (true) {
      Thread.sleep(TIMER_MILLIS);
      service.fireTimers();
    }
  }

  static String name(int group) {
    return "group-" + group;
  }

  /** Returns an election priority that makes each node the leader of a third of the groups. */
  static int priority(int group, int node) {
    return group % Nodes.COUNT == node ? 100 : 40;
  }

  private static NodeOptions options(int group, int number, List<String> addresses, Path storage) {
    Configuration configuration = new Configuration();
    for (int node = 0; node < addresses.size(); node++) {
      PeerId peer = PeerId.parsePeer(addresses.get(node));
      peer.setPriority(priority(group, node));
      configuration.addPeer(peer);
    }
    NodeOptions options = new NodeOptions();
    options.setElectionTimeoutMs(ELECTION_MILLIS);
    options.setElectionPriority(priority(group, number));
    options.setSharedElectionTimer(true);
    options.setSharedVoteTimer(true);
    options.setSharedStepDownTimer(true);
    options.setSharedTimerPool(true);
    options.setInitialConf(configuration);
    options.setLogUri(storage.resolve("log").toString());
    options.setRaftMetaUri(storage.resolve("meta").toString());
    return options;
  }

  /**
   * Enlarges the write buffer of JRaft's connections. By default, a connection rejects writes while
   * 64 KiB are buffered, which a request with many commands or queries can exceed.
   */
  static void takeWholeRequests() {
    System.setProperty("bolt.netty.buffer.high.watermark", String.valueOf(REQUESTS_BYTES));
    System.setProperty("bolt.netty.buffer.low.watermark", String.valueOf(REQUESTS_BYTES / 2));
  }
}
