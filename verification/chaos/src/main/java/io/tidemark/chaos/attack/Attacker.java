package io.tidemark.chaos.attack;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.bench.security.ClusterSecurity;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.net.ssl.SSLContext;

/**
 * A hostile client with which {@code chaos attack} tests the authentication, ACLs and resource
 * limits of a local cluster. This class is not thread-safe.
 *
 * <p>Without logging in, it sends garbage and slow handshakes to all of Tidemark's ports, and
 * replays recorded handshakes. As a user who may access only one topic and consumer group, it sends
 * extreme requests, impersonates nodes and tries to read another topic. Each such action is called
 * a move.
 */
public final class Attacker implements AutoCloseable {
  private static final int MAX_FRAME = 2 << 20;
  private static final List<Integer> LENGTHS =
      List.of(
          Integer.MIN_VALUE, -1, 0, 1, 1_024, 1_025, MAX_FRAME, MAX_FRAME + 1, Integer.MAX_VALUE);
  private static final int HELD_CONNECTIONS = 3_000;
  private static final int SOURCES = 20;

  private interface Move {
    void against(int node) throws IOException;
  }

  private record Slow(HostileSocket socket, ByteBuffer unsent) {}

  private final TargetCluster target;
  private final Random random;
  private final ExtremeRequestGenerator requests;
  private final DataLeakCounter leaks = new DataLeakCounter();

  /** The TLS context with the guest user's certificate, or null if the cluster does not use TLS. */
  private final SSLContext tls;

  /** Contains each move once per percent of its probability. */
  private final List<Move> moves = new ArrayList<>();

  private final Deque<HostileSocket> held = new ArrayDeque<>();
  private final Deque<Slow> slow = new ArrayDeque<>();
  private final Map<Integer, HostileSocket> sessions = new HashMap<>();
  private long connections;

  public Attacker(TargetCluster target, long seed) throws IOException, GeneralSecurityException {
    this.target = target;
    this.random = new Random(seed);
    this.requests = new ExtremeRequestGenerator(random, target);
    this.tls =
        target.security().mode() == ClusterSecurity.Mode.TLS
            ? target.security().tlsOf(ClusterSecurity.GUEST)
            : null;
    share(15, this::toAnyPort);
    share(20, node -> toAnyPort(node).send(randomFrame()));
    share(15, this::greetSlowly);
    share(1, this::impersonateNode);
    share(1, this::replay);
    share(1, this::endSession);
    share(2, node -> session(node).send(changed(requests.next())));
    share(3, this::steal);
    share(42, node -> session(node).send(requests.next()));
  }

  private void share(int percent, Move move) {
    moves.addAll(Collections.nCopies(percent, move));
  }

  /** Performs one random hostile action against a random node. */
  public void move() {
    attempt(moves.get(random.nextInt(moves.size())), anyNode());
  }

  /**
   * Tries to exhaust the memory and the connections of one node, as fast as it can.
   *
   * @param hoarders how many connections send all but the last bytes of a frame of the maximum size, which the node then has to buffer
   */
  public void flood(int node, int hoarders) {
    for (int i = 0; i < hoarders; i++) {
      attempt(
          it -> login(it).send(ByteBuffer.allocate(MAX_FRAME - 1).putInt(MAX_FRAME).array()), node);
    }
    attempt(this::fetchWithoutReading, node);
    for (int i = 0; i < HELD_CONNECTIONS; i++) {
      byte[] start = i % 2 == 0 ? new byte[0] : ByteBuffer.allocate(7).putInt(MAX_FRAME).array();
      attempt(it -> toAnyPort(it).send(start), node);
    }
  }

  private static void attempt(Move move, int node) {
    try {
      move.against(node);
    } catch (IOException e) {
      // The node has closed the connection, as it should.
      return;
    }
  }

  private int anyNode() {
    return 1 + random.nextInt(target.nodes().count());
  }

  private HostileSocket toAnyPort(int node) throws IOException {
    List<Integer> ports = target.portsOf(node);
    return connect(ports.get(random.nextInt(ports.size())));
  }

  private HostileSocket connect(int port) throws IOException {
    if (held.size() >= HELD_CONNECTIONS) {
      held.remove().close();
    }
    held.add(new HostileSocket(1 + random.nextInt(SOURCES), port));
    connections++;
    return held.getLast();
  }

  /** Performs the handshake with the guest user's credentials, while claiming the given name. */
  private HostileSocket greet(int node, PortKind port, String name) throws IOException {
    HostileSocket socket = connect(target.nodes().portOf(node, port));
    if (tls == null) {
      socket.greet(
          HostileSocket.hello(port, name), target.security().secretOf(ClusterSecurity.GUEST));
    } else {
      socket.greet(HostileSocket.hello(port, name), tls);
    }
    return socket;
  }

  /** Connects to a node's client port as the guest user. With TLS, the handshake claims the administrator's name, which the node must ignore in favour of the certificate. */
  private HostileSocket login(int node) throws IOException {
    return greet(
        node, PortKind.CLIENT, tls == null ? ClusterSecurity.GUEST : "CN=" + ClusterSecurity.ADMIN);
  }

  /** Returns an authenticated connection to the node, and logs in again if the previous one was closed. */
  private HostileSocket session(int node) throws IOException {
    if (!sessions.containsKey(node) || sessions.get(node).isClosed()) {
      sessions.put(node, login(node));
      leaks.collect(sessions.get(node), false);
    }
    return sessions.get(node);
  }

  private byte[] randomFrame() {
    byte[] frame = new byte[5 + random.nextInt(1 << random.nextInt(12))];
    random.nextBytes(frame);
    int length =
        random.nextBoolean() ? frame.length - 4 : LENGTHS.get(random.nextInt(LENGTHS.size()));
    return ByteBuffer.wrap(frame).putInt(length).array();
  }

  /** Abandons a session after a random frame, whose length field may swallow all later requests. */
  private void endSession(int node) throws IOException {
    session(node).send(randomFrame());
    sessions.remove(node);
  }

  private byte[] changed(byte[] frame) {
    frame[random.nextInt(4, frame.length)] = (byte) random.nextInt();
    return frame;
  }

  /** Sends one more byte of a valid handshake on one of many connections, as in Slowloris. */
  private void greetSlowly(int node) throws IOException {
    Slow next =
        slow.size() < SOURCES
            ? new Slow(toAnyPort(node), ByteBuffer.wrap(session(node).recorded()))
            : slow.remove();
    next.socket().send(new byte[] {next.unsent().get()});
    if (next.unsent().hasRemaining()) {
      slow.add(next);
    }
  }

  /** Connects to a port that is meant for other nodes, and pretends to be a node. It claims either a real node's address, or an address on the host that the guest's certificate names. */
  private void impersonateNode(int node) throws IOException {
    String claimed =
        target.addressOf(anyNode()).replace("0.1:", random.nextBoolean() ? "0.1:" : "0.2:");
    HostileSocket socket =
        greet(node, random.nextBoolean() ? PortKind.DATA : PortKind.LIVENESS, claimed);
    leaks.collect(socket, true);
    socket.send(
        HostileSocket.frame(
            HostileSocket.REF,
            UTF_8.encode(target.addressOf(node) + "/system/tidemark/controller")));
    socket.send(requests.next());
  }

  private void replay(int node) throws IOException {
    HostileSocket socket = connect(target.nodes().portOf(node, PortKind.CLIENT));
    leaks.collect(socket, true);
    socket.send(session(node).recorded());
  }

  /** Tries to fetch the forbidden topic, both as a consumer and as a follower. It also fetches the permitted topic, to prove that such requests are well formed. */
  private void steal(int node) throws IOException {
    PartitionId forbidden = new PartitionId(target.forbidden(), 0);
    for (FetchRequest fetch :
        List.of(
            FetchRequest.reader(forbidden, -1, 0, 0, 1),
            FetchRequest.of(
                Fetcher.Follower.at(anyNode(), /* brokerEpoch= */ Long.MAX_VALUE, /* offset= */ 0),
                forbidden,
                /* leaderEpoch= */ -1,
                /* offset= */ 0,
                /* maxWaitMs= */ 0,
                /* maxBytes= */ 1),
            FetchRequest.reader(filled(), -1, 0, 0, 1))) {
      session(node).send(ExtremeRequestGenerator.frameOf(fetch));
    }
  }

  /** Sends many large fetches and never reads the responses, so that they pile up on the node. */
  private void fetchWithoutReading(int node) throws IOException {
    HostileSocket socket = login(node);
    for (int i = 0; i < 2_000; i++) {
      socket.send(
          ExtremeRequestGenerator.frameOf(
              FetchRequest.reader(filled(), -1, 0, 0, Integer.MAX_VALUE)));
    }
  }

  private PartitionId filled() {
    return new PartitionId(target.sandbox(), TargetCluster.FILLED_PARTITION);
  }

  public DataLeakCounter leaks() {
    return leaks;
  }

  public long connections() {
    return connections;
  }

  @Override
  public void close() throws IOException {
    for (HostileSocket socket : held) {
      socket.close();
    }
  }
}
