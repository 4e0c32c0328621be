package io.tidemark.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Builds any request of Kafka's protocol from its schema. */
record KafkaRequests(FieldValues values, ByteBuffer batches) {
  private static final String SUBSCRIPTION = "/protocols/metadata";

  byte[] frame(ApiKeys api, int version) {
    Struct body = struct(api.messageType.requestSchemas()[version], "");
    boolean hasTags = api.requestHeaderVersion((short) version) >= 2;
    ByteBuffer frame = ByteBuffer.allocate((hasTags ? 15 : 14) + body.sizeOf());
    frame.putInt(frame.capacity() - 4).putShort(api.id).putShort((short) version);
    frame.putInt(1).putShort((short) 0).position(frame.capacity() - body.sizeOf());
    body.writeTo(frame);
    return frame.array();
  }

  private Struct struct(Schema schema, String path) {
    Struct struct = new Struct(schema);
    for (BoundField field : schema.fields()) {
      struct.set(field, value(field.def.type, path + "/" + field.def.name));
    }
    return struct;
  }

  private Object value(Type type, String path) {
    if (type instanceof Schema schema) {
      return struct(schema, path);
    } else if (type instanceof TaggedFields) {
      return new TreeMap<Integer, Object>();
    } else if (type.isArray()) {
      return type.isNullable() && values.omits(path)
          ? null
          : values.list(path, () -> value(type.arrayElementType().orElseThrow(), path)).toArray();
    }
    if (type.isNullable() && values.isNull(path)) {
      return null;
    }
    return switch (type.toString().replace("COMPACT_", "").replace("NULLABLE_", "")) {
      case "BOOLEAN" -> values.flag();
      case "INT8" -> values.code(path);
      case "INT16" -> (short) (path.endsWith("epoch") ? -1 : 1);
      case "UINT16" -> 1;
      case "INT32" -> values.number(path);
      case "INT64" -> values.longNumber(path);
      case "FLOAT64" -> 1.0;
      case "UUID" -> uuid(values.id());
      case "STRING" -> values.text(path);
      case "BYTES" -> path.equals(SUBSCRIPTION) ? subscription() : UTF_8.encode("bytes");
      case "RECORDS" -> MemoryRecords.readableRecords(batches.duplicate());
      default -> throw new IllegalArgumentException("no value for " + type + " at " + path);
    };
  }

  private static Uuid uuid(UUID id) {
    return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  /** A message within the message. */
  private ByteBuffer subscription() {
    Struct inner = struct(ConsumerProtocolSubscription.SCHEMAS[1], SUBSCRIPTION);
    ByteBuffer bytes = ByteBuffer.allocate(2 + inner.sizeOf()).putShort((short) 1);
    inner.writeTo(bytes);
    return bytes.flip();
  }
}
