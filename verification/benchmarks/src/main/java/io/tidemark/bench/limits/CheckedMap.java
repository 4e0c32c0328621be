package io.tidemark.bench.limits;

import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.recipes.ReplicatedMap;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/**
 * Fills a replicated map with benchmark data, and checks that the data can be read back. Keys and
 * values are derived from an index and a version, so that a million entries can be verified without
 * keeping a copy in the client.
 */
public final class CheckedMap {
  private final ReplicatedMap<ByteBuffer> map;
  private final int valueBytes;

  public CheckedMap(BenchCluster bench, int valueBytes) {
    this.map = open(Machines.connect(bench.processes().system(), bench.nodes().clientAddresses()));
    this.valueBytes = valueBytes;
  }

  static ReplicatedMap<ByteBuffer> open(Machines machines) {
    return ReplicatedMap.of(
        machines,
        "checked",
        MachineType.DEFAULT_PARTITIONS,
        Serializer.byteBuffer(),
        Deserializer.byteBuffer());
  }

  public String topic() {
    return map.topic();
  }

  public CompletionStage<?> put(int number, int version) {
    return map.put(key(number), value(number, version));
  }

  /** The result fails unless the key has this version of its value. */
  public CompletionStage<?> check(int number, int version) {
    return map.get(key(number))
        .thenAccept(
            found ->
                RetryingRequestRunner.require(
                    found.isPresent() && found.get().value().equals(value(number, version)),
                    "key %s has lost version %s of its value",
                    key(number),
                    version));
  }

  private static String key(int number) {
    SplittableRandom random = new SplittableRandom(number);
    return new UUID(random.nextLong(), random.nextLong()).toString();
  }

  private ByteBuffer value(int number, int version) {
    return ByteBuffer.wrap(Payloads.of(number, version, valueBytes));
  }
}
