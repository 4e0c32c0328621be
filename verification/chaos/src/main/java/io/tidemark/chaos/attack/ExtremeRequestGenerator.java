package io.tidemark.chaos.attack;

import io.tidemark.common.Compression;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ClientMessageCodec;
import io.tidemark.internal.wire.DataMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.WireSerializer;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Generates random requests with which {@code chaos attack} fuzzes a node's client port. Requests
 * are built by reflection, so new request types are covered automatically. Each field is either
 * plausible, so that some requests pass validation, or an extreme value such as {@code
 * Long.MAX_VALUE} or null.
 */
final class ExtremeRequestGenerator {
  private static final List<Long> EXTREME_NUMBERS =
      List.of(
          -2L,
          2L,
          3L,
          10_000L,
          (long) Integer.MIN_VALUE,
          (long) Integer.MAX_VALUE,
          Long.MIN_VALUE,
          Long.MAX_VALUE);
  private static final List<String> EXTREME_STRINGS =
      List.of("", TargetCluster.FORBIDDEN, TopicName.GROUPS, "*", "../%s\n\0", "x".repeat(3_000));

  private final Random random;
  private final TargetCluster target;

  ExtremeRequestGenerator(Random random, TargetCluster target) {
    this.random = random;
    this.target = target;
  }

  /** Returns a random request, encoded as a frame for the client port. */
  byte[] nextFrame() {
    while (true) {
      try {
        return random.nextBoolean()
            ? frameOf((ReplicaRequest<?>) generateValue(ReplicaRequest.class))
            : frameOf((BrokerMessage) generateValue(BrokerMessage.class));
      } catch (ReflectiveOperationException | RuntimeException e) {
        // This request cannot be built or encoded. The attacker's corrupted frames cover such
        // values.
        continue;
      }
    }
  }

  static byte[] frameOf(ReplicaRequest<?> request) {
    return frameOf(1, request);
  }

  static byte[] frameOf(int requestId, ReplicaRequest<?> request) {
    ReplicaMessage.Ask message = new ReplicaMessage.Ask(requestId, request, null);
    ByteBuffer tail = DataMessageCodec.tailOf(message);
    ByteBuffer body = ByteBuffer.allocate(WireSerializer.OVERHEAD_BYTES + tail.remaining());
    DataMessageCodec.writeHead(message, body.putInt(0), ClientMessageCodec.NO_REFS);
    return HostileSocket.frame(DataMessageCodec.kindOf(message), body.put(tail).flip());
  }

  private static byte[] frameOf(BrokerMessage request) {
    ByteBuffer body = ClientMessageCodec.write(request);
    return HostileSocket.frame(
        ClientMessageCodec.kindOf(request).code(),
        ByteBuffer.allocate(4 + body.remaining()).putInt(0).put(body).flip());
  }

  /**
   * Builds a batch with one record. It has no producer ID, which distinguishes it from the
   * legitimate producer's batches.
   */
  static ByteBuffer buildBatch(long timestamp) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 100);
    batch.append(timestamp, null, ByteBuffer.allocate(10), List.of());
    return batch.build(0, -1);
  }

  private Object generateValue(Type generic) throws ReflectiveOperationException {
    if (generic instanceof ParameterizedType parameterized) {
      return generateCollection(parameterized);
    }
    Class<?> type = (Class<?>) generic;
    if (!type.isPrimitive() && random.nextInt(50) == 0) {
      return null;
    } else if (type.isEnum()) {
      return oneOf(List.of(type.getEnumConstants()));
    } else if (type.isSealed() && type != ByteBuffer.class) {
      // ByteBuffer is sealed, too, since Java 19.

      return generateValue(oneOf(List.of(type.getPermittedSubclasses())));
    }
    return type.isRecord() ? generateRecord(type) : generateScalar(type);
  }

  private Object generateCollection(ParameterizedType parameterized)
      throws ReflectiveOperationException {
    Type[] arguments = parameterized.getActualTypeArguments();
    if (parameterized.getRawType() == List.class && random.nextInt(20) > 0) {
      return Collections.nCopies(oneOf(List.of(0, 1, 1, 1, 2, 101)), generateValue(arguments[0]));
    }
    return parameterized.getRawType() == Map.class
        ? Collections.singletonMap(generateValue(arguments[0]), generateValue(arguments[1]))
        : null;
  }

  private Object generateRecord(Class<?> type) throws ReflectiveOperationException {
    RecordComponent[] components = type.getRecordComponents();
    List<Object> values = new ArrayList<>();
    for (RecordComponent component : components) {
      values.add(generateValue(component.getGenericType()));
    }
    return type.getConstructor(
            Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new))
        .newInstance(values.toArray());
  }

  private Object generateScalar(Class<?> type) {
    boolean isExtreme = random.nextInt(3) == 0;
    long number = isExtreme ? oneOf(EXTREME_NUMBERS) : random.nextInt(3) - 1;
    return switch (type.getSimpleName()) {
      case "short" -> (short) number;
      case "int", "Integer" -> (int) number;
      case "long", "Long" -> number;
      case "boolean" -> isExtreme;
      case "String" -> isExtreme ? oneOf(EXTREME_STRINGS) : TargetCluster.SANDBOX;
      case "UUID" ->
          isExtreme
              ? oneOf(
                  List.of(
                      target.forbiddenTopicId(), PartitionId.METADATA.topicId(), new UUID(-1, -1)))
              : target.sandboxTopicId();
      case "ByteBuffer" ->
          random.nextInt(5) == 0 ? ByteBuffer.allocate(random.nextInt(100)) : buildBatch(number);
      default -> null;
    };
  }

  private <T> T oneOf(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
