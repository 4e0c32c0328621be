package io.tidemark.internal.journal.plugin;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.ExtendedActorSystem;
import akka.persistence.AtomicWrite;
import akka.persistence.PersistentImpl;
import akka.persistence.PersistentRepr;
import com.typesafe.config.ConfigFactory;
import io.tidemark.benchmark.jmh.MicroBenchmark;
import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.internal.journal.commit.FlushPolicy;
import io.tidemark.internal.journal.commit.GroupCommit;
import io.tidemark.internal.journal.log.SegmentLogRegistry;
import io.tidemark.internal.journal.segment.SegmentSizes;
import io.tidemark.internal.journal.segment.WriteBufferPool;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * A microbenchmark of appending one event to a node's local file journal without an fsync. A single
 * thread serializes the event, writes it to the page cache and makes it visible to readers. The
 * files are deleted regularly, so that the benchmark neither measures nor fills the disk.
 */
public class JournalAppendBenchmark extends MicroBenchmark {
  private static final String ID = "benchmark";
  private static final SegmentSizes SIZES = new SegmentSizes(64 << 20, 64 << 20);
  private static final long MAX_BYTES = 1 << 30;

  @Param({"1024", "65536"})
  public int bytes;

  private final WriteBufferPool buffers = new WriteBufferPool(64 << 20);
  private ActorSystem system;
  private JournalEventCodec codec;
  private LogEvent event;
  private Path directory;
  private SegmentLogRegistry logs;
  private GroupCommit commit;
  private long sequenceNr;

  @Setup
  public void start() {
    system = ActorSystem.create("journal", ConfigFactory.load());
    codec = new JournalEventCodec((ExtendedActorSystem) system, buffers);
    event = new BatchesAppended(ByteBuffer.allocate(bytes), 5);
  }

  @Setup(Level.Iteration)
  public void open() throws IOException {
    Path target =
        Path.of(System.getProperty("benchmark.home", "."), "verification/benchmarks/target");
    directory = Files.createTempDirectory(Files.createDirectories(target), "append-");
    logs = new SegmentLogRegistry(directory, SIZES, 64, StorageMetrics.NONE, Runnable::run);
    commit = new GroupCommit(logs, buffers, FlushPolicy.OS, null, log -> {}, StorageMetrics.NONE);
    sequenceNr = 0;
  }

  @Benchmark
  public long append() throws Exception {
    if (sequenceNr * bytes >= MAX_BYTES) {
      remove();
      open();
    }
    sequenceNr++;
    commit.commitInline(List.of(codec.encode(write(), UnaryOperator.identity())));
    return sequenceNr;
  }

  private AtomicWrite write() {
    PersistentRepr repr =
        new PersistentImpl(
            event, sequenceNr, ID, "", false, ActorRef.noSender(), "writer", 0, Option.empty());
    return new AtomicWrite(CollectionConverters.asScala(List.of(repr)).toSeq());
  }

  @TearDown(Level.Iteration)
  public void remove() throws IOException {
    long appended = logs.log(ID).acknowledgedSequenceNr();
    logs.fileHandles().close();
    TemporaryDirectories.delete(directory);
    if (appended != sequenceNr) {
      throw new IllegalStateException(appended + " of " + sequenceNr + " events are there");
    }
  }

  @TearDown
  public void stop() {
    system.terminate();
  }
}
