package io.tidemark.bench.callers;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.HdrHistogram.Histogram;

/**
 * Lets the benchmark process start and stop the load generators ({@link Callers}) that run inside
 * the three nodes, and collect their latencies. Each node calls {@link #serve} to connect back over
 * a plain socket, so the same code works for Tidemark and SOFAJRaft.
 */
public final class RemoteCallers {
  private static final int NODES = 3;
  private static final int CONNECT_MILLIS = 120_000;

  private final ServerSocket server = new ServerSocket(0, NODES, InetAddress.getLoopbackAddress());
  private final List<Socket> nodes = new ArrayList<>();

  public RemoteCallers() throws IOException {
    server.setSoTimeout(CONNECT_MILLIS);
  }

  /** Returns the port that the nodes must pass to {@link #serve}. */
  public int port() {
    return server.getLocalPort();
  }

  /** Divides the load among the nodes, which then start the state machine types that it needs. */
  public void prepare(CallerLoad load) throws IOException {
    while (nodes.size() < NODES) {
      nodes.add(server.accept());
    }
    for (int node = 0; node < NODES; node++) {
      load.shareOf(node, NODES).writeTo(new DataOutputStream(nodes.get(node).getOutputStream()));
    }
  }

  /** Starts the load that was prepared. */
  public void start() throws IOException {
    sendToAll("start");
  }

  /** Returns the latencies that all nodes have recorded since the previous call, in nanoseconds. */
  public Histogram takeLatencies() throws IOException {
    Histogram all = new Histogram(3);
    for (DataInputStream in : sendToAll("latencies")) {
      all.add(Histogram.decodeFromByteBuffer(ByteBuffer.wrap(in.readNBytes(in.readInt())), 0));
    }
    return all;
  }

  /** Returns the number of calls. If one has failed, it throws, and the node prints why. */
  public long stop() throws IOException {
    long calls = 0;
    for (DataInputStream in : sendToAll("stop")) {
      calls += in.readLong();
    }
    return calls;
  }

  private List<DataInputStream> sendToAll(String request) throws IOException {
    List<DataInputStream> responses = new ArrayList<>();
    for (Socket node : nodes) {
      sendRequest(node, request);
      responses.add(new DataInputStream(node.getInputStream()));
    }
    return responses;
  }

  private static void sendRequest(Socket node, String request) throws IOException {
    new DataOutputStream(node.getOutputStream()).writeUTF(request);
  }

  /** To be called in each node. It returns at once. */
  public static void serve(int port, Function<CallerLoad, Callers.Service> services) {
    Thread thread = new Thread(() -> serveRequests(port, services), "remote-callers");
    thread.setDaemon(true);
    thread.start();
  }

  private static void serveRequests(int port, Function<CallerLoad, Callers.Service> services) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setTcpNoDelay(true);
      var in = new DataInputStream(socket.getInputStream());
      var out = new DataOutputStream(socket.getOutputStream());
      while (true) {
        CallerLoad load = CallerLoad.readFrom(in);
        Callers.Service service = services.apply(load);
        // Wait for the request to start.
        in.readUTF();
        var callers = new Callers(service, load);
        while (in.readUTF().equals("latencies")) {
          Histogram latencies = callers.takeLatencies();
          ByteBuffer bytes = ByteBuffer.allocate(latencies.getNeededByteBufferCapacity());
          out.writeInt(latencies.encodeIntoByteBuffer(bytes));
          out.write(bytes.array(), 0, bytes.position());
        }
        out.writeLong(callers.stop());
      }
    } catch (IOException | InterruptedException e) {
      System.err.println("the callers have stopped: " + e);
    }
  }
}
