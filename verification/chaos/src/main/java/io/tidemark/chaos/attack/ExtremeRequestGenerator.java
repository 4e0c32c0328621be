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
  private static final List<Long> NUMBERS =
      List.of(
          -2L,
          2L,
          3L,
          10_000L,
          (long) Integer.MIN_VALUE,
          (long) Integer.MAX_VALUE,
          Long.MIN_VALUE,
          Long.MAX_VALUE);
  private static final List<String> TEXTS =
      List.of("", TargetCluster.FORBIDDEN, TopicName.GROUPS, "*", "../%s\n\0", "x".repeat(3_000));

  private final Random random;
  private final TargetCluster target;

  ExtremeRequestGenerator(Random random, TargetCluster target) {
    this.random = random;
    this.target = target;
  }

  /** Returns a random request, encoded as a frame for the client port. */
  byte[] next() {
    while (true) {
      try {
        return random.nextBoolean()
            ? frameOf((ReplicaRequest<?>) make(ReplicaRequest.class))
            : frameOf((BrokerMessage) make(BrokerMessage.class));
      } catch (ReflectiveOperationException | RuntimeException e) {
        // This request cannot be built or encoded. The attacker's corrupted frames cover such values.
        continue;
      }
    }
  }

  static byte[] frameOf(ReplicaRequest<?> request) {
    ReplicaMessage.Ask ask = new ReplicaMessage.Ask(1, request, null);
    ByteBuffer tail = DataMessageCodec.tailOf(ask);
    ByteBuffer body = ByteBuffer.allocate(WireSerializer.OVERHEAD_BYTES + tail.remaining());
    DataMessageCodec.writeHead(ask, body.putInt(0), ClientMessageCodec.NO_REFS);
    return HostileSocket.frame(DataMessageCodec.kindOf(ask), body.put(tail).flip());
  }

  private static byte[] frameOf(BrokerMessage request) {
    ByteBuffer body = ClientMessageCodec.write(request);
    return HostileSocket.frame(
        ClientMessageCodec.kindOf(request).code(),
        ByteBuffer.allocate(4 + body.remaining()).putInt(0).put(body).flip());
  }

  /** Builds a batch with one record. It has no producer ID, which distinguishes it from the legitimate producer's batches. */
  private static ByteBuffer batch(long timestamp) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 100);
    batch.append(timestamp, null, ByteBuffer.allocate(10), List.of());
    return batch.build(0, -1);
  }

  private Object make(Type generic) throws ReflectiveOperationException {
    if (generic instanceof ParameterizedType of) {
      return container(of);
    }
    Class<?> type = (Class<?>) generic;
    if (!type.isPrimitive() && random.nextInt(50) == 0) {
      return null;
    } else if (type.isEnum()) {
      return oneOf(List.of(type.getEnumConstants()));
    } else if (type.isSealed() && type != ByteBuffer.class) {
      // ByteBuffer is sealed, too, since Java 19.

      return make(oneOf(List.of(type.getPermittedSubclasses())));
    }
    return type.isRecord() ? record(type) : scalar(type);
  }

  private Object container(ParameterizedType of) throws ReflectiveOperationException {
    Type[] arguments = of.getActualTypeArguments();
    if (of.getRawType() == List.class && random.nextInt(20) > 0) {
      return Collections.nCopies(oneOf(List.of(0, 1, 1, 1, 2, 101)), make(arguments[0]));
    }
    return of.getRawType() == Map.class
        ? Collections.singletonMap(make(arguments[0]), make(arguments[1]))
        : null;
  }

  private Object record(Class<?> type) throws ReflectiveOperationException {
    RecordComponent[] components = type.getRecordComponents();
    List<Object> values = new ArrayList<>();
    for (RecordComponent component : components) {
      values.add(make(component.getGenericType()));
    }
    return type.getConstructor(
            Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new))
        .newInstance(values.toArray());
  }

  private Object scalar(Class<?> type) {
    boolean isExtreme = random.nextInt(3) == 0;
    long number = isExtreme ? oneOf(NUMBERS) : random.nextInt(3) - 1;
    return switch (type.getSimpleName()) {
      case "short" -> (short) number;
      case "int", "Integer" -> (int) number;
      case "long", "Long" -> number;
      case "boolean" -> isExtreme;
      case "String" -> isExtreme ? oneOf(TEXTS) : TargetCluster.SANDBOX;
      case "UUID" ->
          isExtreme
              ? oneOf(List.of(target.forbidden(), PartitionId.METADATA.topicId(), new UUID(-1, -1)))
              : target.sandbox();
      case "ByteBuffer" ->
          random.nextInt(5) == 0 ? ByteBuffer.allocate(random.nextInt(100)) : batch(number);
      default -> null;
    };
  }

  private <T> T oneOf(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
