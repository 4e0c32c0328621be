package io.tidemark.internal.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
class KafkaRequestMemoryLimiterTest {
  private static final int PORT = FreePorts.find(1).get(0);
  private static final int MEMORY = 16 << 20;

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode()
          .withSettings("tidemark { kafka.port = %s, memory = %s }".formatted(PORT, MEMORY));

  private static Socket describeGroups(int groups, int requests) throws IOException {
    Socket socket = new Socket("127.0.0.1", PORT);
    socket.setSoTimeout(60_000);
    for (int number = 0; number < requests; number++) {
      ByteBuffer out =
          ByteBuffer.allocate(18 + 7 * groups)
              .putInt(14 + 7 * groups)
              .putShort((short) 15)
              .putShort((short) 0)
              .putInt(number)
              .putShort((short) -1)
              .putInt(groups);
      for (int i = 0; i < groups; i++) {
        out.putShort((short) 5).put(String.valueOf(10_000 + i).getBytes(UTF_8));
      }
      socket.getOutputStream().write(out.array());
    }
    return socket;
  }

  @Test
  void requests_that_wait_for_memory_get_responses_in_order_and_release_the_memory()
      throws IOException {
    for (Socket socket : List.of(describeGroups(3_500, 2), describeGroups(3_500, 2))) {
      try (DataInputStream in = new DataInputStream(socket.getInputStream())) {
        for (int number = 0; number < 2; number++) {
          assertEquals(number, ByteBuffer.wrap(in.readNBytes(in.readInt())).getInt());
        }
      }
    }

    Awaitility.await()
        .until(
            () -> MemoryBudgetExtension.of(KIT.system()).usedBytes(MemoryCategory.REQUESTS) == 0);
  }

  @Test
  void a_request_that_exceeds_the_whole_memory_limit_closes_its_connection() throws IOException {
    try (Socket socket = describeGroups(40_000, 1)) {
      assertEquals(-1, socket.getInputStream().read());
    }
  }

  @Test
  void a_huge_request_delays_only_other_huge_ones() {
    KafkaRequestMemoryLimiter memory = new KafkaRequestMemoryLimiter(new MemoryBudget(MEMORY));
    Runnable release = memory.reserve(MEMORY / 3, 0);
    assertFalse(memory.canStart(MEMORY / 3, true));
    assertTrue(memory.canStart(100_000, false));

    release.run();

    assertTrue(memory.canStart(MEMORY / 3, false));
  }
}
