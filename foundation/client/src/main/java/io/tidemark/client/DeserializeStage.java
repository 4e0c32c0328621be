package io.tidemark.client;

import akka.stream.Attributes;
import akka.stream.FlowShape;
import akka.stream.Inlet;
import akka.stream.Outlet;
import akka.stream.stage.AbstractInOutHandler;
import akka.stream.stage.AsyncCallback;
import akka.stream.stage.GraphStage;
import akka.stream.stage.GraphStageLogic;
import io.tidemark.client.ConsumerSettings.BadRecords;
import io.tidemark.client.PartitionFeed.Fetched;
import io.tidemark.client.internal.consumer.FetchMemoryLimiter;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.serialization.SerializationException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The last stage of a consumer's source, which deserializes the fetched records and emits them one
 * by one. The earlier stages, such as the merge of the partitions, therefore handle only one
 * element per fetch response. If a record cannot be deserialized, the {@code bad-records} setting
 * decides whether this stage fails, skips the record or writes it to a dead-letter topic. For an
 * actor, the stage can also emit the records {@linkplain #ofLists in short lists}.
 *
 * @param <T> type of the emitted elements
 */
final class DeserializeStage<K, V, T> extends GraphStage<FlowShape<Fetched, T>> {

  /** Creates the element for the application. */
  @FunctionalInterface
  interface RecordMapper<K, V, T> {
    T apply(Fetched fetch, ConsumerRecord<K, V> record);
  }

  /** Creates an element from its first record, and may add the records that follow it. */
  @FunctionalInterface
  private interface ElementFactory<K, V, T> {
    T create(
        Fetched fetch,
        ConsumerRecord<K, V> first,
        Function<ConsumerRecord<K, V>, List<ConsumerRecord<K, V>>> withFollowingRecords);
  }

  /** Bounds the deserialized records of a list, which do not count towards the fetch memory. */
  private static final int MAX_LIST_BYTES = 64 << 10;

  private static final int MAX_LIST_RECORDS = 1_000;

  private final Inlet<Fetched> in = Inlet.create("DeserializeStage.in");
  private final Outlet<T> out = Outlet.create("DeserializeStage.out");
  private final ConsumerSettings<K, V> settings;
  private final ElementFactory<K, V, T> elements;

  DeserializeStage(ConsumerSettings<K, V> settings, RecordMapper<K, V, T> mapper) {
    this(settings, (fetch, record, withFollowingRecords) -> mapper.apply(fetch, record));
  }

  private DeserializeStage(ConsumerSettings<K, V> settings, ElementFactory<K, V, T> elements) {
    this.settings = settings;
    this.elements = elements;
  }

  /**
   * Returns a stage that emits lists of consecutive records, and never waits to fill a list. A list
   * ends before a bad record, which the stage handles only when the next list is requested.
   */
  static <K, V> DeserializeStage<K, V, List<ConsumerRecord<K, V>>> ofLists(
      ConsumerSettings<K, V> settings) {
    return new DeserializeStage<>(
        settings, (fetch, first, withFollowingRecords) -> withFollowingRecords.apply(first));
  }

  @Override
  public FlowShape<Fetched, T> shape() {
    return FlowShape.of(in, out);
  }

  @Override
  public GraphStageLogic createLogic(Attributes attributes) {
    return new Logic(attributes);
  }

  private final class Logic extends GraphStageLogic {
    private final Attributes attributes;
    private final BadRecordHandler badRecords = new BadRecordHandler(settings);
    private final FetchMemoryLimiter.OpenedBatch openedBatch =
        settings.client().fetchMemory().newOpenedBatch();

    /** The fetch that is being emitted; null when it is finished. */
    private @Nullable Fetched fetched;

    /** A fetch without further records, until its last record has been emitted or skipped. */
    private @Nullable Fetched finishing;

    private final AsyncCallback<Runnable> inStage = createAsyncCallback(Runnable::run);
    private final Function<ConsumerRecord<K, V>, List<ConsumerRecord<K, V>>> listReader =
        this::readList;
    private boolean awaitsDeadLetter;

    /** What reading the next record has thrown while the records before it were being listed. */
    private @Nullable RuntimeException deferredFailure;

    /** The records of the latest fetch that have been passed on, but are not in the metrics yet. */
    private int uncountedRecords;

    private @Nullable LongAdder recordCounter;

    Logic(Attributes attributes) {
      super(DeserializeStage.this.shape());
      this.attributes = attributes;
      setHandlers(
          in,
          out,
          new AbstractInOutHandler() {
            @Override
            public void onPush() {
              fetched = grab(in);
              recordCounter = fetched.materialization().counters().records();
              fetched.records().chargeTo(openedBatch);
              releaseIfFinished();
              emitNext();
            }

            @Override
            public void onPull() {
              if (!awaitsDeadLetter) {
                emitNext();
              }
            }

            @Override
            public void onUpstreamFinish() {
              if (!awaitsDeadLetter && (fetched == null || fetched.feed().isStopped())) {
                completeStage();
              }
            }
          });
    }

    /**
     * Deserializes and emits the next record, or pulls the next fetch response if there is none.
     * The remaining records of a stopped partition are discarded.
     */
    private void emitNext() {
      while (fetched != null) {
        Fetched fetch = fetched;
        PartitionFeed feed = fetch.feed();
        ConsumerRecord<K, V> record;
        try {
          record = peek(fetch);
        } catch (SerializationException failure) {
          ConsumerRecord<ByteBuffer, ByteBuffer> rawRecord = fetched.records().next();
          releaseIfFinished();
          if (feed.isStopped()) {
            discardFetch();
          } else if (!handleBadRecord(fetch, rawRecord, failure)) {
            return;
          }
          continue;
        }
        fetched.records().skip();
        releaseIfFinished();
        if (feed.tryMarkEmitted(record)) {
          uncountedRecords++;
          push(out, elements.create(fetch, record, listReader));
          reportFinishedFetch();
          if (fetched == null && isClosed(in)) {
            completeStage();
          }
          return;
        }
        discardFetch();
      }
      reportFinishedFetch();
      if (isClosed(in)) {
        completeStage();
      } else {
        pull(in);
      }
    }

    private ConsumerRecord<K, V> peek(Fetched fetch) {
      RuntimeException failure = deferredFailure;
      if (failure != null) {
        deferredFailure = null;
        throw failure;
      }
      return fetch.records().peek(settings.keyDeserializer(), settings.valueDeserializer());
    }

    /** Returns a record that is being emitted, and as many of its fetch's next records as fit. */
    private List<ConsumerRecord<K, V>> readList(ConsumerRecord<K, V> first) {
      Fetched fetch = fetched;
      if (fetch == null) {
        return List.of(first);
      }
      List<ConsumerRecord<K, V>> records = new ArrayList<>();
      records.add(first);
      long bytes = 0;
      try {
        while (fetched != null && records.size() < MAX_LIST_RECORDS) {
          bytes += fetch.records().nextRecordBytes();
          if (bytes > MAX_LIST_BYTES) {
            break;
          }
          records.add(peek(fetch));
          fetch.records().skip();
          releaseIfFinished();
        }
      } catch (RuntimeException failure) {
        // The failure must not overtake the records before it.
        deferredFailure = failure;
      }
      if (fetch.feed().tryMarkEmitted(records.getLast())) {
        uncountedRecords += records.size() - 1;
        return records;
      }
      discardFetch();
      return List.of(first);
    }

    /** Releases the current fetch response and its buffer memory if it has no more records. */
    private void releaseIfFinished() {
      if (fetched != null && !fetched.records().hasNext()) {
        fetched.materialization().memoryShare().markEmitted(fetched.end().offset() - 1);
        finishing = fetched;
        fetched = null;
        openedBatch.release();
      }
    }

    private void countRecords() {
      if (recordCounter != null) {
        recordCounter.add(uncountedRecords);
        uncountedRecords = 0;
      }
    }

    private void discardFetch() {
      countRecords();
      fetched = null;
      finishing = null;
      deferredFailure = null;
      openedBatch.release();
    }

    private void reportFinishedFetch() {
      if (finishing != null) {
        countRecords();
        finishing.feed().markFinished(finishing);
        finishing = null;
      }
    }

    /**
     * Applies the {@code bad-records} policy to a record that cannot be deserialized.
     *
     * @return whether to continue with the next record now; false if the stage has failed, or is
     *     waiting for the write to the dead-letter topic
     */
    private boolean handleBadRecord(
        Fetched fetch,
        ConsumerRecord<ByteBuffer, ByteBuffer> record,
        SerializationException failure) {
      if (settings.badRecords() == BadRecords.STOP
          && !StageSupervision.resumes(attributes, failure)) {
        failStage(failure);
        return false;
      }
      // From here on, a handover of the partition waits until the record is committed.
      if (!fetch.feed().tryMarkEmitted(record)) {
        discardFetch();
        return true;
      }
      uncountedRecords++;
      String reason = String.valueOf(failure.getMessage());
      if (!badRecords.needsDeadLetter(record)) {
        badRecords.skip(record, reason);
        fetch.feed().markSkipped(record, fetch.materialization());
        return true;
      }
      awaitsDeadLetter = true;
      badRecords
          .sendToDeadLetterTopic(record, reason)
          .whenComplete(
              (done, sendFailure) ->
                  inStage.invoke(() -> handleDeadLetterResult(fetch, record, sendFailure)));
      return false;
    }

    private void handleDeadLetterResult(
        Fetched fetch, ConsumerRecord<?, ?> record, @Nullable Throwable sendFailure) {
      awaitsDeadLetter = false;
      if (sendFailure != null) {
        failStage(FailureCauses.unwrap(sendFailure));
      } else {
        fetch.feed().markSkipped(record, fetch.materialization());
        emitNext();
      }
    }

    @Override
    public void postStop() {
      countRecords();
      openedBatch.release();
      badRecords.close();
    }
  }
}
