package io.tidemark.machine.core;

import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.PartitionId;
import io.tidemark.record.Record;
import io.tidemark.standby.StateLog;
import io.tidemark.stream.FieldReader;
import io.tidemark.stream.FieldWriter;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** The last accepted message of each lane that ends at this partition (E3). */
final class Marks {
  static final char KIND = 'a';

  /** The epoch comes first, because offsets return when the sender's log loses its end. */
  private record Mark(int epoch, long offset) {}

  private final Map<PartitionId, Mark> marks = new LinkedHashMap<>();

  private static ByteBuffer keyOf(PartitionId from) {
    return MachineRecords.key(KIND, "", from.topicId() + "/" + from.partition());
  }

  void apply(Record record) {
    String[] name = MachineRecords.nameOf(record.key()).split("/", 2);
    PartitionId from = new PartitionId(UUID.fromString(name[0]), Integer.parseInt(name[1]));
    if (record.value() == null) {
      marks.remove(from);
    } else {
      FieldReader in = new FieldReader(record.value());
      marks.put(from, new Mark((int) in.number(), in.number()));
    }
  }

  /** A leader appends to a copy, which ends with its epoch. */
  Marks copy() {
    Marks copy = new Marks();
    copy.marks.putAll(marks);
    return copy;
  }

  boolean covers(PartitionId from, Envelope it) {
    Mark mark = marks.get(from);
    return mark != null
        && (it.epoch() == mark.epoch() ? it.offset() <= mark.offset() : it.epoch() < mark.epoch());
  }

  void append(PartitionId from, Envelope last, StateLog log) {
    marks.put(from, new Mark(last.epoch(), last.offset()));
    ByteBuffer value = new FieldWriter().number(last.epoch()).number(last.offset()).toBuffer();
    log.append(keyOf(from), value, List.of(), null);
  }

  /** Each later leader knows of the deletion too, and refuses the topic's messages. */
  void removeDeleted(MetadataImage image, StateLog log) {
    for (PartitionId from : marks.keySet().stream().filter(image::isDeleted).toList()) {
      marks.remove(from);
      log.append(keyOf(from), null, List.of(), null);
      log.endGroup();
    }
  }
}
