package io.tidemark.machines.internal.core.lists;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * One page of sorted IDs from a list, which is a secondary index of the state machines whose state
 * meets a condition. If more pages follow, the page is never empty, so a client can continue after
 * its last ID.
 */
public record ListPage(List<String> ids, boolean hasMore) {
  public static final int MAX_IDS = 1_000;

  /** Requests the first IDs that sort after {@code afterId} and begin with the prefix. */
  public record Request(String listName, String prefix, String afterId, int limit) {
    public MachineCall toMachineCall() {
      ByteBuffer rest =
          new FieldWriter().writeString(prefix).writeString(afterId).writeVarlong(limit).toBuffer();
      return new MachineCall(MachineOperation.LIST, listName, "", new Payload("", rest));
    }

    static Request decode(MachineCall call) {
      FieldReader in = new FieldReader(call.message().bytes());
      return new Request(
          call.id(),
          in.readString(),
          in.readString(),
          (int) Math.max(1, Math.min(MAX_IDS, in.readVarlong())));
    }
  }

  /** Merges the pages that all partitions have returned for the same request. */
  public static ListPage merge(List<ListPage> pages, int limit) {
    List<String> sortedIds = pages.stream().flatMap(it -> it.ids.stream()).sorted().toList();
    // A page of long IDs ends early, and going beyond its end would skip that partition's next IDs.
    Optional<String> lastSafeId =
        pages.stream().filter(ListPage::hasMore).map(ListPage::lastId).min(String::compareTo);
    List<String> pageIds =
        sortedIds.stream()
            .takeWhile(
                machineId -> lastSafeId.isEmpty() || machineId.compareTo(lastSafeId.get()) <= 0)
            .limit(limit)
            .toList();
    return new ListPage(pageIds, lastSafeId.isPresent() || pageIds.size() < sortedIds.size());
  }

  public String lastId() {
    return ids.get(ids.size() - 1);
  }

  Payload encode() {
    return new Payload(
        "",
        new FieldWriter()
            .writeList(ids, FieldWriter::writeString)
            .writeVarlong(hasMore ? 1 : 0)
            .toBuffer());
  }

  public static ListPage decode(Payload payload) {
    FieldReader in = new FieldReader(payload.bytes());
    return new ListPage(in.readList(FieldReader::readString), in.readVarlong() != 0);
  }
}
