package io.tidemark.chaos.attack;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.bench.security.ClusterSecurity;
import io.tidemark.common.Acks;
import io.tidemark.internal.channel.handshake.ConnectionKind;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ProduceRequest;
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
 * extreme requests and unreadable batches, impersonates nodes and tries to read another topic. Each
 * such action is called a move.
 */
public final class Attacker implements AutoCloseable {
  private static final int MAX_FRAME_BYTES = 2 << 20;
  private static final List<Integer> EXTREME_FRAME_LENGTHS =
      List.of(
          Integer.MIN_VALUE,
          -1,
          0,
          1,
          1_024,
          1_025,
          MAX_FRAME_BYTES,
          MAX_FRAME_BYTES + 1,
          Integer.MAX_VALUE);
  private static final int MAX_OPEN_CONNECTIONS = 3_000;
  private static final int SOURCE_ADDRESSES = 20;

  private interface Move {
    void runAgainst(int node) throws IOException;
  }

  private record SlowHandshake(HostileSocket socket, ByteBuffer unsent) {}

  private final TargetCluster target;
  private final Random random;
  private final ExtremeRequestGenerator requests;
  private final DataLeakCounter leaks = new DataLeakCounter();

  /** The TLS context with the guest user's certificate, or null if the cluster does not use TLS. */
  private final SSLContext tls;

  /** Contains each move once per percent of its probability. */
  private final List<Move> moves = new ArrayList<>();

  private final Deque<HostileSocket> openSockets = new ArrayDeque<>();
  private final Deque<SlowHandshake> slowHandshakes = new ArrayDeque<>();
  private final Map<Integer, HostileSocket> sessions = new HashMap<>();
  private long connectionCount;

  public Attacker(TargetCluster target, long seed) throws IOException, GeneralSecurityException {
    this.target = target;
    this.random = new Random(seed);
    this.requests = new ExtremeRequestGenerator(random, target);
    this.tls =
        target.security().mode() == ClusterSecurity.Mode.TLS
            ? target.security().tlsOf(ClusterSecurity.GUEST)
            : null;
    addMove(15, this::connectToRandomPort);
    addMove(20, node -> connectToRandomPort(node).send(randomFrame()));
    addMove(15, this::continueSlowHandshake);
    addMove(1, this::impersonateNode);
    addMove(1, this::replayHandshake);
    addMove(1, this::abandonSession);
    addMove(2, node -> session(node).send(corruptRandomByte(requests.nextFrame())));
    addMove(3, this::fetchForbiddenRecords);
    addMove(3, this::writeUnreadableBatches);
    addMove(39, node -> session(node).send(requests.nextFrame()));
  }

  private void addMove(int percent, Move move) {
    moves.addAll(Collections.nCopies(percent, move));
  }

  /** Performs one random hostile action against a random node. */
  public void performRandomMove() {
    attempt(moves.get(random.nextInt(moves.size())), randomNode());
  }

  /**
   * Tries to exhaust the memory and the connections of one node, as fast as it can.
   *
   * @param unfinishedFrames how many connections send all but the last bytes of a frame of the
   *     maximum size, which the node then has to buffer
   */
  public void flood(int node, int unfinishedFrames) {
    for (int i = 0; i < unfinishedFrames; i++) {
      attempt(
          it ->
              login(it)
                  .send(ByteBuffer.allocate(MAX_FRAME_BYTES - 1).putInt(MAX_FRAME_BYTES).array()),
          node);
    }
    attempt(this::fetchWithoutReading, node);
    for (int i = 0; i < MAX_OPEN_CONNECTIONS; i++) {
      byte[] framePrefix =
          i % 2 == 0 ? new byte[0] : ByteBuffer.allocate(7).putInt(MAX_FRAME_BYTES).array();
      attempt(it -> connectToRandomPort(it).send(framePrefix), node);
    }
  }

  private static void attempt(Move move, int node) {
    try {
      move.runAgainst(node);
    } catch (IOException e) {
      // The node has closed the connection, as it should.
      return;
    }
  }

  private int randomNode() {
    return 1 + random.nextInt(target.nodes().count());
  }

  private HostileSocket connectToRandomPort(int node) throws IOException {
    List<Integer> ports = target.portsOf(node);
    return connect(ports.get(random.nextInt(ports.size())));
  }

  private HostileSocket connect(int port) throws IOException {
    if (openSockets.size() >= MAX_OPEN_CONNECTIONS) {
      openSockets.remove().close();
    }
    openSockets.add(new HostileSocket(1 + random.nextInt(SOURCE_ADDRESSES), port));
    connectionCount++;
    return openSockets.getLast();
  }

  /** Performs the handshake with the guest user's credentials, while claiming the given name. */
  private HostileSocket handshake(int node, ConnectionKind kind, String name) throws IOException {
    HostileSocket socket = connect(target.nodes().portOf(node, kind.port()));
    if (tls == null) {
      socket.handshake(
          HostileSocket.helloFrame(kind, name), target.security().secretOf(ClusterSecurity.GUEST));
    } else {
      socket.handshake(HostileSocket.helloFrame(kind, name), tls);
    }
    return socket;
  }

  /**
   * Connects to a node's client port as the guest user. With TLS, the handshake claims the
   * administrator's name, which the node must ignore in favour of the certificate.
   */
  private HostileSocket login(int node) throws IOException {
    return handshake(
        node,
        ConnectionKind.CLIENT,
        tls == null ? ClusterSecurity.GUEST : "CN=" + ClusterSecurity.ADMIN);
  }

  /**
   * Returns an authenticated connection to the node, and logs in again if the previous one was
   * closed.
   */
  private HostileSocket session(int node) throws IOException {
    if (!sessions.containsKey(node) || sessions.get(node).isClosed()) {
      sessions.put(node, login(node));
      leaks.startReading(sessions.get(node), false);
    }
    return sessions.get(node);
  }

  private byte[] randomFrame() {
    byte[] frame = new byte[5 + random.nextInt(1 << random.nextInt(12))];
    random.nextBytes(frame);
    int length =
        random.nextBoolean()
            ? frame.length - 4
            : EXTREME_FRAME_LENGTHS.get(random.nextInt(EXTREME_FRAME_LENGTHS.size()));
    return ByteBuffer.wrap(frame).putInt(length).array();
  }

  /** Abandons a session after a random frame, whose length field may swallow all later requests. */
  private void abandonSession(int node) throws IOException {
    session(node).send(randomFrame());
    sessions.remove(node);
  }

  private byte[] corruptRandomByte(byte[] frame) {
    frame[random.nextInt(4, frame.length)] = (byte) random.nextInt();
    return frame;
  }

  /** Sends one more byte of a valid handshake on one of many connections, as in Slowloris. */
  private void continueSlowHandshake(int node) throws IOException {
    SlowHandshake next =
        slowHandshakes.size() < SOURCE_ADDRESSES
            ? new SlowHandshake(
                connectToRandomPort(node), ByteBuffer.wrap(session(node).recordedBytes()))
            : slowHandshakes.remove();
    next.socket().send(new byte[] {next.unsent().get()});
    if (next.unsent().hasRemaining()) {
      slowHandshakes.add(next);
    }
  }

  /**
   * Connects to a port that is meant for other nodes, and pretends to be a node. It claims either a
   * real node's address, or an address on the host that the guest's certificate names.
   */
  private void impersonateNode(int node) throws IOException {
    String claimed =
        target.addressOf(randomNode()).replace("0.1:", random.nextBoolean() ? "0.1:" : "0.2:");
    HostileSocket socket =
        handshake(
            node, random.nextBoolean() ? ConnectionKind.RECORDS : ConnectionKind.CONTROL, claimed);
    leaks.startReading(socket, true);
    socket.send(
        HostileSocket.frame(
            HostileSocket.REF,
            UTF_8.encode(target.addressOf(node) + "/system/tidemark/controller")));
    socket.send(requests.nextFrame());
  }

  private void replayHandshake(int node) throws IOException {
    HostileSocket socket = connect(target.nodes().portOf(node, PortKind.CLIENT));
    leaks.startReading(socket, true);
    socket.send(session(node).recordedBytes());
  }

  /**
   * Tries to fetch the forbidden topic, both as a consumer and as a follower. It also fetches the
   * permitted topic, to prove that such requests are well formed.
   */
  private void fetchForbiddenRecords(int node) throws IOException {
    PartitionId forbidden = new PartitionId(target.forbiddenTopicId(), 0);
    for (FetchRequest fetch :
        List.of(
            FetchRequest.forConsumer(forbidden, -1, 0, 0, 1),
            FetchRequest.of(
                Fetcher.Follower.caughtUpTo(
                    randomNode(), /* brokerEpoch= */ Long.MAX_VALUE, /* offset= */ 0),
                forbidden,
                /* leaderEpoch= */ -1,
                /* offset= */ 0,
                /* maxWaitMs= */ 0,
                /* maxBytes= */ 1),
            FetchRequest.forConsumer(filledPartition(), -1, 0, 0, 1))) {
      session(node).send(ExtremeRequestGenerator.frameOf(fetch));
    }
  }

  private void writeUnreadableBatches(int node) throws IOException {
    for (ByteBuffer batch : UnreadableBatches.ALL) {
      ProduceRequest write = new ProduceRequest(filledPartition(), Acks.LEADER, batch.duplicate());
      session(node).send(ExtremeRequestGenerator.frameOf(UnreadableBatches.REQUEST_ID, write));
    }
  }

  /** Sends many large fetches and never reads the responses, so that they pile up on the node. */
  private void fetchWithoutReading(int node) throws IOException {
    HostileSocket socket = login(node);
    for (int i = 0; i < 2_000; i++) {
      socket.send(
          ExtremeRequestGenerator.frameOf(
              FetchRequest.forConsumer(filledPartition(), -1, 0, 0, Integer.MAX_VALUE)));
    }
  }

  private PartitionId filledPartition() {
    return new PartitionId(target.sandboxTopicId(), TargetCluster.FILLED_PARTITION);
  }

  public DataLeakCounter leaks() {
    return leaks;
  }

  public long connectionCount() {
    return connectionCount;
  }

  @Override
  public void close() throws IOException {
    for (HostileSocket socket : openSockets) {
      socket.close();
    }
  }
}
