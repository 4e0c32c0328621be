package io.tidemark.benchmark.jraft;

import java.io.Serializable;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A batch of state machine commands or queries, which the benchmark sends to the leader of a JRaft
 * group in one request. A query consists of the ID of the counter or customer to read. The response
 * is {@link Sums}.
 */
final class Calls implements Serializable {
  private static final long serialVersionUID = 1;

  final int group;
  final boolean reads;
  final int count;

  /**
   * The commands or queries, each with a two-byte length prefix. Log entries use the same format.
   */
  final byte[] bytes;

  Calls(int group, boolean reads, List<byte[]> calls) {
    int size = 0;
    for (byte[] call : calls) {
      size += Short.BYTES + call.length;
    }
    ByteBuffer all = ByteBuffer.allocate(size);
    calls.forEach(call -> all.putShort((short) call.length).put(call));
    this.group = group;
    this.reads = reads;
    this.count = calls.size();
    this.bytes = all.array();
  }

  static byte[] number(int machine) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(machine).array();
  }
}
