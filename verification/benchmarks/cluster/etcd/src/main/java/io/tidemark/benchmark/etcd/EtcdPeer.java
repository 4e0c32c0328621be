package io.tidemark.benchmark.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.tidemark.benchmark.Nodes;
import io.tidemark.benchmark.Peer;
import io.tidemark.benchmark.Plan;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Starts a three-member etcd cluster and sends it puts or linearizable gets, so that Tidemark's
 * replicated map can be compared with etcd. Each operation is a separate request from jetcd, etcd's
 * Java client, directly to the leader.
 */
final class EtcdPeer implements Peer {
  private static final int ANSWER_SECONDS = 30;

  private static final List<ByteSequence> KEYS =
      IntStream.range(0, Plan.KEYS).mapToObj(it -> ByteSequence.from("key-" + it, UTF_8)).toList();

  private final Plan plan;
  private final Client client;
  private final KV map;

  private final ByteSequence value;
  private long firstRevision;
  private int nextKey;

  private EtcdPeer(Plan plan, String leader) {
    this.plan = plan;
    client = Client.builder().endpoints(leader).build();
    map = client.getKVClient();

    value = ByteSequence.from(new byte[plan.size]);
  }

  static EtcdPeer start(Plan plan, Nodes nodes) throws Exception {
    List<String> urls =
        Nodes.freePorts(2 * Nodes.COUNT).stream().map(it -> "http://127.0.0.1:" + it).toList();
    List<String> forClients = urls.subList(Nodes.COUNT, urls.size());
    for (int node = 0; node < Nodes.COUNT; node++) {
      nodes.start(node, command(nodes, node, urls));
    }
    EtcdPeer peer;
    try (Client any = Client.builder().endpoints(forClients.get(0)).build()) {
      nodes.await("a leader", () -> leader(any, forClients) != null);
      peer = new EtcdPeer(plan, leader(any, forClients));
    }
    for (ByteSequence key : KEYS) {
      peer.firstRevision = await(peer.map.put(key, peer.value)).getHeader().getRevision();
    }
    return peer;
  }

  private static List<String> command(Nodes nodes, int node, List<String> urls) throws IOException {
    return List.of(
        // Linux then kills etcd if this process is killed.
        "setpriv",
        "--pdeathsig=KILL",
        program(),
        "--name=" + node,
        "--data-dir=" + nodes.directory(node).resolve("data"),
        "--listen-peer-urls=" + urls.get(node),
        "--initial-advertise-peer-urls=" + urls.get(node),
        "--listen-client-urls=" + urls.get(Nodes.COUNT + node),
        "--advertise-client-urls=" + urls.get(Nodes.COUNT + node),
        IntStream.range(0, Nodes.COUNT)
            .mapToObj(it -> it + "=" + urls.get(it))
            .collect(joining(",", "--initial-cluster=", "")),
        "--quota-backend-bytes=" + (8L << 30),
        // Otherwise etcd logs a warning for each request that takes over 100 ms.
        "--logger=zap",
        "--log-level=error");
  }

  private static String program() {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator))
        .map(it -> Path.of(it, "etcd"))
        .filter(Files::isExecutable)
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "etcd is not on the PATH. Debian's package is etcd-server"))
        .toString();
  }

  /** Returns the leader's client URL, or null while there is no leader. */
  private static String leader(Client client, List<String> urls) throws Exception {
    for (String url : urls) {
      StatusResponse status = await(client.getMaintenanceClient().statusMember(url));
      if (status.getLeader() == status.getHeader().getMemberId()) {
        return url;
      }
    }
    return null;
  }

  private static <T> T await(CompletableFuture<T> answer) throws Exception {
    return answer.get(ANSWER_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void send(int partition, Consumer<Throwable> done) {
    ByteSequence key = KEYS.get(nextKey);
    nextKey = (nextKey + 1) % KEYS.size();
    CompletableFuture<?> answer =
        plan.workload.queriesMachine() ? map.get(key) : map.put(key, value);
    answer.whenComplete((result, failure) -> done.accept(failure));
  }

  /** Derives the number of writes from etcd's revision, which each write increments. */
  @Override
  public long stored() throws Exception {
    return await(map.get(KEYS.get(0))).getHeader().getRevision() - firstRevision;
  }

  @Override
  public void close() {
    client.close();
  }
}
