package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Header;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.record.Record;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnfinishedMessagesTest {
  private static final ByteBuffer VALUE = ByteBuffer.allocate(1);
  private static final Header MESSAGE = new Header(KeepFromHeader.KEEP_ALL, VALUE);

  private final UnfinishedMessages messages = new UnfinishedMessages("stock");
  private long offset;

  private static String keyOfMessagesTo(String machineType) {
    return "\0m\0" + machineType;
  }

  private static String keyOfMessagesParkedAt(String machineId) {
    return "\0q" + machineId + "\0sender";
  }

  private long append(String key, ByteBuffer value, Header... headers) {
    messages.apply(new Record(offset, 0, UTF_8.encode(key), value, List.of(headers)));
    return offset++;
  }

  @Test
  void outgoing_messages_block_the_removal_of_a_state_machine_type_until_all_are_acknowledged() {
    append(keyOfMessagesTo("order"), VALUE, MESSAGE);
    long last = append(keyOfMessagesTo("order"), VALUE, MESSAGE);

    append(keyOfMessagesTo("order"), VALUE, KeepFromHeader.header(last));
    assertThat(messages.describeProblem().orElseThrow())
        .contains("stock --discard-messages-to order");

    append(keyOfMessagesTo("order"), VALUE, KeepFromHeader.header(last + 1));
    assertThat(messages.describeProblem()).isEmpty();
  }

  @Test
  void
      parked_messages_block_the_removal_of_a_state_machine_type_until_all_their_queues_are_deleted() {
    append(keyOfMessagesParkedAt("apples"), VALUE);
    append(keyOfMessagesParkedAt("pears"), VALUE);

    append(keyOfMessagesParkedAt("pears"), null);
    assertThat(messages.describeProblem().orElseThrow()).contains("parked messages");

    append(keyOfMessagesParkedAt("apples"), null);
    assertThat(messages.describeProblem()).isEmpty();
  }

  @Test
  void undelivered_messages_to_the_same_state_machine_type_do_not_block_its_removal() {
    append(keyOfMessagesTo("stock"), VALUE, MESSAGE);

    assertThat(messages.describeProblem()).isEmpty();
  }
}
