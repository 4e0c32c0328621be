package io.tidemark.internal.channel;

import static io.tidemark.internal.channel.handshake.ConnectionKind.CONTROL;
import static io.tidemark.internal.channel.handshake.ConnectionKind.RECORDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.channel.handshake.ConnectionKind;
import io.tidemark.internal.channel.socket.FrameFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PeerOutboxTest {
  private static final int MIB = 1 << 20;

  /** A connection whose peer reads nothing. */
  private static final class StalledConnection implements PeerOutbox.Connection {
    private final List<PeerOutbox.Message> messages = new ArrayList<>();
    private boolean isClosed;

    @Override
    public void send(PeerOutbox.Message message) {
      messages.add(message);
    }

    @Override
    public long unsentBytes() {
      return isClosed ? 0 : messages.stream().mapToLong(PeerOutbox.Message::bytes).sum();
    }

    @Override
    public void fail(String reason) {
      isClosed = true;
    }
  }

  private final PeerOutbox outbox = new PeerOutbox();
  private final StalledConnection records = new StalledConnection();
  private final StalledConnection control = new StalledConnection();

  private static PeerOutbox.Message message(ConnectionKind kind, int bytes) {
    return new PeerOutbox.Message(
        kind, bytes, refs -> FrameFormat.of(FrameFormat.PING, new byte[0]));
  }

  private PeerOutbox.Result request(ConnectionKind kind, int bytes) {
    return outbox.sendOrQueue(message(kind, bytes), () -> 0);
  }

  private long fillWithRecords() {
    return IntStream.range(0, 300)
        .filter(i -> request(RECORDS, MIB) != PeerOutbox.Result.NO_ROOM)
        .count();
  }

  @Test
  void replies_to_a_disconnected_peer_take_no_memory() {
    for (int i = 0; i < 300; i++) {
      assertThat(outbox.send(message(RECORDS, MIB))).isEqualTo(PeerOutbox.Result.DISCONNECTED);
    }

    outbox.add(RECORDS, records);

    assertThat(records.messages).isEmpty();
  }

  @Test
  void waiting_requests_keep_their_order_and_precede_later_ones() {
    IntStream.range(0, 3).forEach(bytes -> request(RECORDS, bytes));

    outbox.add(RECORDS, records);
    request(RECORDS, 3);

    assertThat(records.messages).map(PeerOutbox.Message::payloadBytes).containsExactly(0, 1, 2, 3);
  }

  @Test
  void waiting_requests_and_all_connections_share_one_limit() {
    outbox.add(CONTROL, control);
    request(CONTROL, 10 * MIB);
    assertThat(fillWithRecords()).isEqualTo(45);

    outbox.add(RECORDS, records);
    outbox.add(RECORDS, new StalledConnection());

    assertThat(fillWithRecords()).isZero();
  }

  @Test
  void records_leave_room_for_errors_and_heartbeats() {
    outbox.add(RECORDS, records);
    outbox.add(CONTROL, control);
    fillWithRecords();

    assertThat(request(RECORDS, 0)).isEqualTo(PeerOutbox.Result.SENT);
    assertThat(request(CONTROL, MIB)).isEqualTo(PeerOutbox.Result.SENT);
    assertThat(List.of(records, control)).noneMatch(it -> it.isClosed);
  }

  @Test
  void a_connection_closes_when_not_even_a_small_message_fits() {
    outbox.add(RECORDS, records);
    outbox.add(CONTROL, control);
    fillWithRecords();
    request(CONTROL, 6 * MIB);

    request(RECORDS, 0);

    assertThat(records.isClosed).isTrue();
    assertThat(control.isClosed).isFalse();
  }

  @Test
  void expired_requests_free_their_memory() {
    long accepted = fillWithRecords();

    outbox.expire(PeerOutbox.QUEUE_TIMEOUT_NANOS);

    assertThat(fillWithRecords()).isEqualTo(accepted);
  }

  @Test
  void the_newest_connection_carries_the_messages_until_it_closes() {
    StalledConnection newer = new StalledConnection();
    outbox.add(RECORDS, records);
    outbox.add(RECORDS, newer);

    request(RECORDS, 1);
    outbox.remove(RECORDS, newer);
    request(RECORDS, 2);

    assertThat(newer.messages).map(PeerOutbox.Message::payloadBytes).containsExactly(1);
    assertThat(records.messages).map(PeerOutbox.Message::payloadBytes).containsExactly(2);
  }
}
