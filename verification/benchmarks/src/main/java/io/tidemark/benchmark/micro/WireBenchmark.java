package io.tidemark.benchmark.micro;

import akka.actor.ActorSystem;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.ConfigFactory;
import io.tidemark.benchmark.jmh.MicroBenchmark;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import io.tidemark.internal.wire.ReplicaMessage.Data;
import io.tidemark.internal.wire.ReplicaMessage.Reply;
import io.tidemark.internal.wire.WireSerializer;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/**
 * A microbenchmark of serializing and deserializing a follower's fetch request and a 64 KiB fetch
 * response for Akka's remote transport.
 */
public class WireBenchmark extends MicroBenchmark {
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(128 * 1024);
  private ActorSystem system;
  private WireSerializer serializer;
  private Data request;
  private Data response;
  private ByteBuffer requestBytes;
  private ByteBuffer responseBytes;
  private String requestManifest;
  private String responseManifest;

  @Setup
  public void start() {
    system = ActorSystem.create("wire", ConfigFactory.load());
    serializer = new WireSerializer((ExtendedActorSystem) system);
    ActorRef<Reply> requester = Adapter.spawn(system, Behaviors.empty(), "asker");
    PartitionId partition = new PartitionId(new UUID(1, 2), 0);
    request =
        new Ask(
            1,
            new FetchRequest(
                Fetcher.Follower.caughtUpTo(2, /* brokerEpoch= */ 7, /* offset= */ 100),
                partition,
                /* leaderEpoch= */ 1,
                /* fetchOffset= */ 100,
                /* lastFetchedEpoch= */ 1,
                /* maxWaitMs= */ 500,
                /* minBytes= */ 1,
                /* maxBytes= */ 1 << 20),
            requester);
    response =
        new Reply(1, FetchResponse.of(100, 0, 1, 1).withRecords(ByteBuffer.allocate(64 * 1024)));
    requestBytes = written(request);
    responseBytes = written(response);
    requestManifest = serializer.manifest(request);
    responseManifest = serializer.manifest(response);
  }

  private ByteBuffer written(Data message) {
    ByteBuffer bytes = ByteBuffer.allocateDirect(128 * 1024);
    serializer.toBinary(message, bytes);
    return bytes.flip();
  }

  @Benchmark
  public ByteBuffer writeRequest() {
    serializer.toBinary(request, buffer.clear());
    return buffer;
  }

  @Benchmark
  public Object readRequest() {
    return serializer.fromBinary(requestBytes.rewind(), requestManifest);
  }

  @Benchmark
  public ByteBuffer writeResponse() {
    serializer.toBinary(response, buffer.clear());
    return buffer;
  }

  @Benchmark
  public Object readResponse() {
    return serializer.fromBinary(responseBytes.rewind(), responseManifest);
  }

  @TearDown
  public void stop() {
    system.terminate();
  }
}
