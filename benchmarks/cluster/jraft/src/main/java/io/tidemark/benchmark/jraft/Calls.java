package io.tidemark.benchmark.jraft;

import java.io.Serializable;
import java.nio.ByteBuffer;
import java.util.List;

/** A request to a group's leader: commands, or the numbers of machines to read. */
final class Calls implements Serializable {
  private static final long serialVersionUID = 1;

  final int group;
  final boolean reads;
  final int count;

  /** Each call follows its length, which has two bytes. A log entry has the same form. */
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
