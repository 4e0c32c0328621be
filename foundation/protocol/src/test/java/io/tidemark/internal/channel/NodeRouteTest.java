package io.tidemark.internal.channel;

import static io.tidemark.internal.channel.handshake.ConnectionKind.CONTROL;
import static io.tidemark.internal.channel.handshake.ConnectionKind.RECORDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.channel.socket.FrameFormat;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeRouteTest implements NodeRoute.Network, PeerObserver {
  private static final long SECOND = 1_000_000_000;
  private static final int PORT = 7;
  private static final InetAddress HOST = InetAddress.ofLiteral("127.0.0.1");
  private static final InetAddress NEW_HOST = InetAddress.ofLiteral("127.0.0.2");

  private record Timer(long deadline, Runnable task) {}

  private final List<Timer> timers = new ArrayList<>();
  private final List<NodeRoute.Attempt> attempts = new ArrayList<>();
  private final List<String> observed = new ArrayList<>();
  private final PeerOutbox outbox = new PeerOutbox();
  private long now;
  private int lookups;
  private int unreachablePort;
  private final NodeRoute route = new NodeRoute(this, outbox);

  @Override
  public long now() {
    return now;
  }

  @Override
  public void schedule(long delayNanos, Runnable task) {
    timers.add(new Timer(now + delayNanos, task));
  }

  @Override
  public void lookUp() {
    lookups++;
  }

  /** The name server answers only when a test says so. */
  @Override
  public void resolve() {}

  @Override
  public Runnable connect(NodeRoute.Attempt attempt) {
    attempts.add(attempt);
    return () -> {};
  }

  @Override
  public void reportUnreachable(int port, String reason) {
    unreachablePort = port;
  }

  @Override
  public void reportReachable() {
    unreachablePort = 0;
  }

  @Override
  public void handleConnected() {
    observed.add("connected");
  }

  @Override
  public void handleRefused(boolean hasExited) {
    observed.add(hasExited ? "exited" : "refused");
  }

  private void advance(long nanos) {
    for (long until = now + nanos; now < until; ) {
      now += SECOND / 100;
      List<Timer> due = timers.stream().filter(it -> it.deadline() <= now).toList();
      timers.removeAll(due);
      due.forEach(it -> it.task().run());
    }
  }

  private void sendRequests(int count) {
    for (int i = 0; i < count; i++) {
      outbox.sendOrQueue(
          new PeerOutbox.Message(RECORDS, 0, refs -> FrameFormat.of(FrameFormat.PING, new byte[0])),
          this::now);
      route.connectIfNeeded();
    }
  }

  private NodeRoute.Attempt lastControlAttempt() {
    return attempts.stream().filter(it -> it.kind() == CONTROL).toList().getLast();
  }

  private void closeControl(NodeRoute.Outcome outcome) {
    route.handleClosed(lastControlAttempt(), outcome, "a test");
    advance(SECOND);
  }

  private void observeRunningNode() {
    route.addObserver(this, PORT);
    route.handleResolved(HOST);
    route.handleLocated(PORT, "token");
  }

  @Test
  void requests_for_10000_partitions_need_one_lookup_and_one_connection() {
    sendRequests(10_000);
    route.handleResolved(HOST);
    route.handleLocated(PORT, "token");

    assertThat(lookups).isOne();
    assertThat(attempts)
        .containsExactly(
            new NodeRoute.Attempt(0, RECORDS, new InetSocketAddress(HOST, PORT), "token"));
  }

  @Test
  void a_silent_node_is_looked_up_with_a_backoff_until_its_requests_expire() {
    sendRequests(10_000);

    advance(60 * SECOND);

    assertThat(lookups).isBetween(5, 10);
    assertThat(timers).isEmpty();
  }

  @Test
  void an_exit_is_noticed_although_neither_dns_nor_remoting_answers() {
    observeRunningNode();
    route.handleOpened(lastControlAttempt());

    closeControl(NodeRoute.Outcome.ACCEPTED);
    closeControl(NodeRoute.Outcome.REFUSED);

    assertThat(observed).containsExactly("connected", "exited");
    assertThat(lastControlAttempt().portToken()).isEqualTo("token");
  }

  @Test
  void a_port_that_never_was_open_does_not_count_as_an_exit() {
    observeRunningNode();

    closeControl(NodeRoute.Outcome.REFUSED);

    assertThat(observed).containsExactly("refused");
  }

  @Test
  void a_refusal_is_no_exit_while_the_nodes_own_connection_is_open() {
    observeRunningNode();
    closeControl(NodeRoute.Outcome.ACCEPTED);
    Runnable incoming = () -> {};
    route.handleIncoming(CONTROL, incoming);

    closeControl(NodeRoute.Outcome.REFUSED);
    route.handleIncomingClosed(CONTROL, incoming);
    closeControl(NodeRoute.Outcome.REFUSED);

    assertThat(observed).containsExactly("refused", "exited");
  }

  @Test
  void a_refusal_at_the_previous_process_s_address_is_no_exit_of_the_new_process() {
    observeRunningNode();
    closeControl(NodeRoute.Outcome.ACCEPTED);
    route.removeObserver(this);

    route.addObserver(this, PORT);
    closeControl(NodeRoute.Outcome.REFUSED);

    assertThat(observed).containsExactly("refused");
  }

  @Test
  void an_attempt_at_a_former_ip_address_is_abandoned_when_the_name_has_a_new_one() {
    observeRunningNode();
    closeControl(NodeRoute.Outcome.ACCEPTED);
    NodeRoute.Attempt outdated = lastControlAttempt();

    route.handleResolved(NEW_HOST);

    assertThat(lastControlAttempt().address().getAddress()).isEqualTo(NEW_HOST);
    assertThat(route.handleOpened(outdated)).isFalse();
  }

  @Test
  void the_port_of_a_node_that_answers_only_lookups_is_reported_until_it_is_reached() {
    observeRunningNode();
    closeControl(NodeRoute.Outcome.UNANSWERED);
    route.handleLocated(PORT, "token");
    assertThat(unreachablePort).isZero();

    advance(NodeRoute.UNREACHABLE_NANOS);
    route.handleLocated(PORT, "token");
    assertThat(unreachablePort).isEqualTo(PORT);

    route.handleOpened(lastControlAttempt());
    assertThat(unreachablePort).isZero();
  }

  @Test
  void a_port_counts_as_blocked_only_while_its_node_answers_lookups_and_is_not_connected() {
    route.addObserver(this, PORT);
    route.handleResolved(HOST);
    closeControl(NodeRoute.Outcome.UNANSWERED);
    assertThat(route.isPortBlocked()).isFalse();

    route.handleLocated(PORT, "token");
    assertThat(route.isPortBlocked()).isTrue();

    route.handleOpened(lastControlAttempt());
    assertThat(route.isPortBlocked()).isFalse();
  }

  @Test
  void a_registered_port_replaces_a_working_one_only_when_that_fails() {
    observeRunningNode();
    route.handleOpened(lastControlAttempt());

    route.addObserver(this, PORT + 1);
    closeControl(NodeRoute.Outcome.ACCEPTED);
    assertThat(lastControlAttempt().address().getPort()).isEqualTo(PORT);

    closeControl(NodeRoute.Outcome.REFUSED);
    assertThat(lastControlAttempt().address().getPort()).isEqualTo(PORT + 1);
  }

  @Test
  void a_connected_node_costs_no_timer_and_no_lookup() {
    observeRunningNode();
    route.handleOpened(lastControlAttempt());
    route.handleOpened(attempts.getLast());

    advance(SECOND);

    assertThat(attempts.getLast().kind()).isEqualTo(RECORDS);
    assertThat(timers).isEmpty();
    assertThat(lookups).isOne();
  }
}
