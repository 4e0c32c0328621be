package io.tidemark.bench.accounts;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Where the accounts' balances are kept: outside of the nodes, and by any writer. It refuses
 * nothing, so that only the lease of the nodes protects the balances, but it takes note of what is
 * wrong.
 */
public final class AccountStore implements AutoCloseable {
  private static final class Entry {
    private long balance;
    private String owner = "";
    private long newestIncarnation = Long.MIN_VALUE;

    /** Of those that failed. */
    private final Set<String> former = new HashSet<>();
  }

  private final ServerSocket server;
  private final Map<String, Entry> entries = new HashMap<>();
  private final Set<String> replaced = new HashSet<>();
  private boolean refusesFormerOwners;
  private long overlaps;
  private long wrong;

  public AccountStore() throws IOException {
    server = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
    start(this::accept, "account-store");
  }

  /**
   * A store that drops the writes of an actor once a later one has loaded the account, as a journal
   * does. A paused actor finishes a write that it has begun, and no lease can prevent that.
   */
  public static AccountStore refusingFormerOwners() throws IOException {
    AccountStore store = new AccountStore();
    synchronized (store) {
      store.refusesFormerOwners = true;
    }
    return store;
  }

  public int port() {
    return server.getLocalPort();
  }

  private static void start(Runnable task, String name) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    thread.start();
  }

  private void accept() {
    while (!server.isClosed()) {
      try {
        Socket socket = server.accept();
        start(() -> serve(socket), "account-store-connection");
      } catch (IOException e) {
        // Closed, or the other side gave up.
        continue;
      }
    }
  }

  private void serve(Socket socket) {
    try (socket) {
      socket.setTcpNoDelay(true);
      BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        socket.getOutputStream().write((answer(line.split(" ")) + "\n").getBytes(UTF_8));
      }
    } catch (IOException e) {
      // The node was killed.
      return;
    }
  }

  private synchronized String answer(String[] words) {
    Entry entry = entries.computeIfAbsent(words[1], it -> new Entry());
    long incarnation = Long.parseLong(words[words.length - 1]);
    entry.newestIncarnation = Math.max(entry.newestIncarnation, incarnation);
    if (words[0].equals("load")) {
      return String.valueOf(entry.balance);
    }
    if (refusesFormerOwners && incarnation < entry.newestIncarnation) {
      return "refused";
    }
    long balance = Long.parseLong(words[2]);
    String owner = words[3];
    overlaps += entry.former.contains(owner) ? 1 : 0;
    wrong += balance == entry.balance + 1 ? 0 : 1;
    if (!owner.equals(entry.owner)) {
      if (replaced.contains(entry.owner)) {
        entry.former.add(entry.owner);
      }
      entry.owner = owner;
    }
    entry.balance = balance;
    return "written";
  }

  /** For the next cluster. */
  public synchronized void clear() {
    entries.clear();
    replaced.clear();
    overlaps = 0;
    wrong = 0;
  }

  /** That node fails now; its next start is another owner. */
  public synchronized void replaced(String owner) {
    replaced.add(owner);
  }

  /** Writes of a node that failed, after another one had written for the same account. */
  public synchronized long overlaps() {
    return overlaps;
  }

  /** Writes that were lost, or made twice. */
  public synchronized long wrong() {
    return wrong;
  }

  public synchronized long balance(String account) {
    Entry entry = entries.get(account);
    return entry == null ? 0 : entry.balance;
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
