package io.tidemark.management.internal.monitor;

import akka.actor.AbstractActor;
import akka.actor.ActorSelection;
import akka.actor.ExtendedActorSystem;
import akka.actor.Props;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.Receive;
import akka.pattern.Patterns;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.cbor.CBORGenerator;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.wire.ControlMessage;
import io.tidemark.management.internal.status.NodeObservation;
import io.tidemark.management.internal.status.NodeReport;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/**
 * The actor from which other nodes fetch this node's status report for their dashboards and
 * metrics. The static method {@code fetch} is the client side.
 *
 * <p>A report lists every replica on the node, and can exceed the maximum frame size of Akka's
 * remoting. It is therefore fetched in parts of 30 kB. The actor keeps its most recent reports, so
 * that all parts of a transfer come from the same report.
 */
final class NodeReportServer extends AbstractActor {
  private static final String NAME = "tidemark-reports";
  private static final int PART_BYTES = 30_000;
  private static final int MAX_RECENT_REPORTS = 16;
  private static final Duration ASK_TIMEOUT = Duration.ofSeconds(3);

  /** Clock differences below this value are ignored, because they could be just network delay. */
  private static final long CLOCK_ERROR_MS = ASK_TIMEOUT.toMillis();

  /**
   * Requests the part of a report that starts at the byte offset {@code from}. Offset 0 requests a
   * new report.
   */
  @ControlMessage.Name("report-read")
  record Read(long report, int from) implements ControlMessage {}

  @ControlMessage.Name("report-part")
  record Part(long report, int totalBytes, byte[] bytes, long clockMs) implements ControlMessage {}

  private record ReportEncoded(byte[] bytes) {}

  /** Creates the mapper on first use, so that it does not slow down the node's startup. */
  private static final class Codec {
    static final ObjectMapper CBOR =
        CBORMapper.builder()
            // The truncated reason of a parked timer may end with half a surrogate pair, which must
            // not fail the encoding of the whole report.
            .enable(CBORGenerator.Feature.LENIENT_UTF_ENCODING)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();
  }

  private final Supplier<CompletionStage<byte[]>> encodedReports;
  private final Map<Long, byte[]> recentReports = new HashMap<>();
  private long lastReportId = ThreadLocalRandom.current().nextLong();

  private NodeReportServer(Supplier<CompletionStage<byte[]>> encodedReports) {
    this.encodedReports = encodedReports;
  }

  static void start(ActorSystem<?> system, Supplier<CompletionStage<NodeReport>> reports) {
    Executor executor = executorOf(system);
    Supplier<CompletionStage<byte[]>> encodedReports =
        () -> reports.get().thenApplyAsync(NodeReportServer::encode, executor);
    ((ExtendedActorSystem) system.classicSystem())
        .systemActorOf(
            Props.create(NodeReportServer.class, () -> new NodeReportServer(encodedReports)), NAME);
  }

  @Override
  public void preStart() {
    FatalFailureMonitor.get(context().system()).watch(self());
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .match(Read.class, this::onRead)
        .match(ReportEncoded.class, this::onEncoded)
        .build();
  }

  private void onRead(Read read) {
    if (read.from() == 0) {
      var self = getSelf();
      var requester = getSender();
      encodedReports.get().thenAccept(bytes -> self.tell(new ReportEncoded(bytes), requester));
    } else {
      sendPart(read.report(), read.from());
    }
  }

  private void onEncoded(ReportEncoded encoded) {
    recentReports.put(++lastReportId, encoded.bytes());
    recentReports.remove(lastReportId - MAX_RECENT_REPORTS);
    sendPart(lastReportId, 0);
  }

  /**
   * Sends the requester the part of a report that starts at a byte offset. If that report is no
   * longer kept, it sends nothing, and the request times out.
   */
  private void sendPart(long reportId, int byteOffset) {
    byte[] bytes = recentReports.get(reportId);
    if (bytes != null && byteOffset >= 0 && byteOffset < bytes.length) {
      byte[] part =
          Arrays.copyOfRange(bytes, byteOffset, Math.min(bytes.length, byteOffset + PART_BYTES));
      getSender()
          .tell(new Part(reportId, bytes.length, part, System.currentTimeMillis()), getSelf());
    }
  }

  /**
   * Fetches the report of the node at {@code host:port}. The stage fails if the node does not
   * respond.
   */
  static CompletionStage<NodeObservation> fetch(ActorSystem<?> system, String address) {
    ActorSelection server =
        system
            .classicSystem()
            .actorSelection(
                "%s://%s@%s/system/%s"
                    .formatted(system.address().protocol(), system.name(), address, NAME));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    return fetchRemainingParts(server, 0, bytes)
        .thenApplyAsync(
            clockAheadMs -> NodeObservation.of(decode(bytes.toByteArray()), clockAheadMs),
            executorOf(system));
  }

  /**
   * Appends the report's remaining parts to {@code bytes}, and returns by how many milliseconds the
   * server's clock is ahead of the local clock.
   */
  private static CompletionStage<Long> fetchRemainingParts(
      ActorSelection server, long reportId, ByteArrayOutputStream bytes) {
    return ForeignStages.detachInline(
            Patterns.ask(server, new Read(reportId, bytes.size()), ASK_TIMEOUT))
        .thenCompose(
            response -> {
              Part part = (Part) response;
              bytes.writeBytes(part.bytes());
              if (bytes.size() < part.totalBytes()) {
                return fetchRemainingParts(server, part.report(), bytes);
              }
              long clockAheadMs = part.clockMs() - System.currentTimeMillis();
              return CompletableFuture.completedFuture(
                  Math.abs(clockAheadMs) < CLOCK_ERROR_MS ? 0L : clockAheadMs);
            });
  }

  private static byte[] encode(NodeReport report) {
    try {
      return Codec.CBOR.writeValueAsBytes(report);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static NodeReport decode(byte[] bytes) {
    try {
      return Codec.CBOR.readValue(bytes, NodeReport.class);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the executor for processing reports, which can take milliseconds and must not delay
   * replication.
   */
  static Executor executorOf(ActorSystem<?> system) {
    return system
        .dispatchers()
        .lookup(DispatcherSelector.fromConfig("tidemark.blocking-dispatcher"));
  }
}
