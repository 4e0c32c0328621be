package io.tidemark.machines.internal.core;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineView;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * One page of the reply to an operator who lists a partition's parked work, oldest first. Parked
 * work consists of timers, messages and external calls that have failed and are kept until a retry
 * succeeds or an operator discards them.
 *
 * @param next the log offset after which the next page begins, or −1 if this is the last page
 * @param until the log offset at which the whole listing ends. Requests for further pages repeat
 *     it, so that paging finishes even while new work keeps failing
 */
public record ParkedWorkPage(List<Item> items, long next, long until) {
  static final int MAX_ITEMS = 50;

  /** One parked timer, call or message. The ID is empty if the item's record is unreadable. */
  public record Item(String machineId, MachineView.Work work) {}

  /**
   * Selects a page.
   *
   * @param causeId selects the work that has failed for the reason with this ID; empty for any
   *     reason
   * @param senderId selects the messages from state machines with this ID; empty for any work
   * @param untilOffset excludes work from this offset on, so that paging ends even while new work
   *     keeps failing
   */
  public record Request(String causeId, String senderId, long afterOffset, long untilOffset) {
    public static Request firstPage(String causeId, String senderId) {
      return new Request(causeId, senderId, -1, Long.MAX_VALUE);
    }

    public MachineCall toMachineCall() {
      ByteBuffer bytes =
          new FieldWriter()
              .writeString(causeId)
              .writeString(senderId)
              .writeVarlong(afterOffset)
              .writeVarlong(untilOffset)
              .toBuffer();
      return new MachineCall(MachineOperation.FIND_PARKED, "*", "", new Payload("", bytes));
    }

    static Request decode(MachineCall call) {
      FieldReader in = new FieldReader(call.message().bytes());
      return new Request(in.readString(), in.readString(), in.readVarlong(), in.readVarlong());
    }
  }

  Payload encode() {
    FieldWriter out =
        new FieldWriter()
            .writeList(
                items, (to, it) -> to.writeString(it.machineId).writeBytes(it.work.encode()));
    return new Payload("", out.writeVarlong(next).writeVarlong(until).toBuffer());
  }

  public static ParkedWorkPage decode(Payload reply) {
    FieldReader in = new FieldReader(reply.bytes());
    return new ParkedWorkPage(
        in.readList(it -> new Item(it.readString(), MachineView.Work.read(it))),
        in.readVarlong(),
        in.readVarlong());
  }
}
