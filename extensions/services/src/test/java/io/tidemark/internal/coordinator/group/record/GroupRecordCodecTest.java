package io.tidemark.internal.coordinator.group.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import io.tidemark.internal.coordinator.group.record.GroupRecord.CoordinatorStarted;
import io.tidemark.internal.coordinator.group.record.GroupRecord.GroupChanged;
import io.tidemark.internal.coordinator.group.record.GroupRecord.Member;
import io.tidemark.internal.coordinator.group.record.GroupRecord.OffsetsCommitted;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GroupRecordCodecTest {
  private static final PartitionId PARTITION = new PartitionId(new UUID(1, 2), 3);
  private static final List<GroupRecord> RECORDS =
      List.of(
          new CoordinatorStarted(7),
          new GroupChanged(
              /* epoch= */ 7,
              "billing",
              /* generation= */ 4,
              List.of(
                  new Member(
                      "m1",
                      /* joined= */ 9,
                      List.of("orders"),
                      /* sessionTimeoutMs= */ 10_000,
                      List.of(PARTITION),
                      /* consumer= */ List.of())),
              /* memberEpoch= */ 0,
              /* classic= */ List.of()),
          new OffsetsCommitted(7, "billing", List.of(new CommittedOffset(PARTITION, 42, 5))),
          new GroupRecord.GroupIdle(7, "billing", 1_700_000_000_000L),
          new GroupRecord.GroupExpired(7, "billing"));

  @Test
  void a_record_survives_a_round_trip_and_is_no_larger_than_estimated() {
    for (GroupRecord record : RECORDS) {
      byte[] bytes = GroupRecordCodec.encode(record);
      assertEquals(record, GroupRecordCodec.decode(bytes));
      assertThat(bytes.length)
          .as(() -> record + ": " + bytes.length)
          .isLessThanOrEqualTo(record.estimatedBytes());
    }
  }

  @Test
  void the_bytes_of_version_1_stay_readable() {
    List<String> frozen =
        List.of(
            "01bf646b696e6473636f6f7264696e61746f722d737461727465646565706f636807ff",
            "01bf646b696e646d67726f75702d6368616e6765646565706f6368076767726f757049646762"
                + "696c6c696e676a67656e65726174696f6e04676d656d6265727381bf626964626d31666a6f69"
                + "6e65640966746f7069637381666f72646572737073657373696f6e54696d656f75744d731927"
                + "106468656c64819f500000000000000001000000000000000203ff68636f6e73756d657280"
                + "ff6b6d656d62657245706f63680067636c617373696380ff",
            "01bf646b696e64716f6666736574732d636f6d6d69747465646565706f6368076767726f7570"
                + "49646762696c6c696e67676f666673657473819f9f5000000000000000010000000000000002"
                + "03ff182a0560ffff",
            "01bf646b696e646a67726f75702d69646c656565706f6368076767726f757049646762696c6c"
                + "696e676773696e63654d731b0000018bcfe56800ff",
            "01bf646b696e646d67726f75702d657870697265646565706f6368076767726f757049646762"
                + "696c6c696e67ff");

    assertEquals(
        RECORDS,
        frozen.stream()
            .map(each -> GroupRecordCodec.decode(HexFormat.of().parseHex(each)))
            .toList());
  }

  @Test
  void bytes_that_are_not_a_record_are_rejected_with_a_reason() {
    assertThat(message(new byte[0])).contains("empty");
    assertThat(message(new byte[] {9, 1})).contains("version 9");
    assertThat(message(new byte[] {1, 1})).contains("not a group record");
  }

  @Test
  void decoding_rejects_a_null_record_field_or_list_element() throws IOException {
    CBORMapper mapper = new CBORMapper();
    for (String json :
        List.of(
            "null",
            "{'kind': 'group-idle', 'epoch': 7, 'groupId': null, 'sinceMs': 1}",
            "{'kind': 'offsets-committed', 'epoch': 7, 'groupId': 'billing', 'offsets': null}",
            "{'kind': 'offsets-committed', 'epoch': 7, 'groupId': 'billing', 'offsets': [null]}",
            "{'kind': 'offsets-committed', 'epoch': 7, 'groupId': 'b', 'offsets': [[null, 1, 1, '']]}")) {
      byte[] body = mapper.writeValueAsBytes(new ObjectMapper().readTree(json.replace('\'', '"')));
      byte[] bytes = ByteBuffer.allocate(1 + body.length).put((byte) 1).put(body).array();

      assertTrue(message(bytes).contains("not a group record"), json);
    }
  }

  private static String message(byte[] bytes) {
    return assertThrows(IllegalArgumentException.class, () -> GroupRecordCodec.decode(bytes))
        .getMessage();
  }

  @Test
  void an_unpaired_surrogate_in_a_group_id_is_encoded_as_the_replacement_character() {
    assertEquals(
        new GroupRecord.GroupExpired(7, "a\ufffd"),
        GroupRecordCodec.decode(
            GroupRecordCodec.encode(new GroupRecord.GroupExpired(7, "a\ud83d"))));
  }

  @Test
  void the_size_estimate_counts_utf_8_bytes_and_not_characters() {
    GroupRecord record =
        new GroupChanged(
            /* epoch= */ 7,
            "g",
            /* generation= */ 1,
            List.of(
                new Member(
                    "m",
                    /* joined= */ 1,
                    List.of("€".repeat(249)),
                    /* sessionTimeoutMs= */ 1_000,
                    /* held= */ List.of(),
                    /* consumer= */ List.of())),
            /* memberEpoch= */ 0,
            /* classic= */ List.of());
    assertThat(GroupRecordCodec.encode(record).length).isLessThanOrEqualTo(record.estimatedBytes());
  }
}
