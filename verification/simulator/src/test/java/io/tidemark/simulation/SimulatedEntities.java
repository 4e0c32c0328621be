package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.JOURNAL_READS_ARE_LINEARIZABLE;
import static io.tidemark.simulation.engine.ClusterInvariant.JOURNAL_RESPONSES_MATCH_LOG;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotRange;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.StreamId.Kind;
import io.tidemark.internal.entityjournal.store.EntityIncarnation;
import io.tidemark.internal.entityjournal.store.EventReplay;
import io.tidemark.internal.entityjournal.store.EventStore;
import io.tidemark.internal.entityjournal.store.SnapshotStore;
import io.tidemark.internal.entityjournal.store.StateStore;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.simulation.JournalHistory.Version;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Imitates the persistent actors of one node, which recover, persist, snapshot and delete through
 * the replicated journal's real client code. Several instances use the same persistence IDs at
 * once, as in a split brain, so the journal must reject outdated writers.
 *
 * <p>Each result is compared with the committed log. An acknowledged write must be committed, and a
 * read must return data that was current at some time during the request.
 */
public final class SimulatedEntities {
  private final Simulation sim;
  private final JournalChecker checker;
  private final char name;
  private final EventStore events;
  private final SnapshotStore snapshots;
  private final StateStore states;
  public final SimulatedJournalClient port;
  private final Map<String, EntityIncarnation> incarnations = new HashMap<>();

  /** For each entity, how many sequence numbers it has skipped since its last stored event. */
  private final Map<String, Long> gaps = new HashMap<>();

  /** The failed writes that may still be committed, by their unique payloads. */
  private final Map<String, StreamId> inDoubt = new TreeMap<>();

  /**
   * The bytes added to each event and state. From about 100 on, a value is split into several
   * records.
   */
  public int padding;

  private int payloadCount;
  int pendingRequests;

  SimulatedEntities(Simulation sim, char name, int localBroker) {
    this.sim = sim;
    this.checker = sim.journal;
    this.name = name;
    this.port = new SimulatedJournalClient(sim, name, localBroker);
    this.events = new EventStore(port);
    this.snapshots = new SnapshotStore(port);
    this.states = new StateStore(port);
  }

  /** Recovers a random entity, works with it, and repeats that until fault injection ends. */
  void start(SeededRandom random) {
    if (sim.faults.isHealed() || port.stopped) {
      return;
    }
    port.timeoutNanos = random.oneOf(List.of(300L, 3_000L, 10_000L)) * MS;
    padding = random.oneOf(List.of(0, 0, 0, 200));
    long ahead = random.happens(0.1) ? 1 + random.below(20) : 0;
    String id = random.oneOf(JournalChecker.ENTITIES);
    CompletionStage<?> life =
        random.happens(0.2)
            ? loadState(id)
                .thenCompose(revision -> updateState(id, revision + 1, random.happens(0.3)))
            : loadSnapshot(id)
                .thenCompose(loaded -> recover(id, ahead))
                .thenCompose(highest -> work(id, highest, random));
    life.whenComplete(
        (done, failure) ->
            sim.clients.after(random.below(30 * MS), "an entity starts", () -> start(random)));
  }

  private CompletionStage<?> work(String id, long highest, SeededRandom random) {
    long some = random.between(Math.max(0, highest - 5), highest);
    if (sim.faults.isHealed() || random.happens(0.15)) {
      return CompletableFuture.completedFuture(null);
    }
    CompletionStage<?> other =
        switch (random.below(10)) {
          case 0, 1 -> saveSnapshot(id, some, random.oneOf(List.of(0, 300)));
          case 2, 3 -> deleteEvents(id, some);
          case 4 -> deleteSnapshots(id, random.oneOf(List.of(0L, some)), some);
          case 5 -> random.happens(0.3) ? purge(id) : CompletableFuture.completedFuture(null);
          default -> CompletableFuture.completedFuture(null);
        };
    // As in Akka, the entity goes on while its snapshot is saved or its events are deleted.
    return (random.happens(0.1)
            ? skipSequenceNr(id, highest)
            : write(id, highest, 1 + random.below(3)))
        .thenCombine(other, (written, done) -> written)
        .thenCompose(written -> work(id, written, random));
  }

  private String newText() {
    payloadCount++;
    return lastPayload();
  }

  /** Returns the unique text of the last event, snapshot or state that this instance has sent. */
  public String lastPayload() {
    return "<" + name + payloadCount + ">";
  }

  private static SerializedPayload payload(String text) {
    return new SerializedPayload(1, "", UTF_8.encode(text));
  }

  private EntityIncarnation incarnationOf(String id) {
    return incarnations.computeIfAbsent(id, EntityIncarnation::new);
  }

  /** Imitates a write that Akka rejects, and returns the sequence number that it has used up. */
  public CompletableFuture<Long> skipSequenceNr(String id, long highest) {
    long next = highest + 1;
    gaps.merge(id, 1L, Long::sum);
    return trackRequest(
            "reject", incarnationOf(id).write(events, next, next, List.of()), done -> {})
        .thenApply(done -> next);
  }

  /**
   * Writes events atomically, checks that a read sent right afterwards sees them, and returns their
   * last sequence number.
   */
  public CompletableFuture<Long> write(String id, long highest, int count) {
    List<StoredEvent> all = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      long gap = i == 1 ? gaps.getOrDefault(id, 0L) : 0;
      all.add(
          new StoredEvent(
              highest + i,
              gap,
              "",
              "",
              List.of(),
              payload(newText() + " ".repeat(padding)),
              Optional.empty()));
    }
    String text = JournalHistory.textOf(all.get(0).payload());
    gaps.remove(id);
    int missed = port.missedDeadlines;
    CompletionStage<Void> written =
        incarnationOf(id)
            .write(events, highest + 1, highest + count, List.of(events.encodeWrite(id, all)));
    if (padding == 0) {
      // A head follows only the commands that were sent before it.
      written.thenAcceptBoth(
          events.readHead(id),
          (done, seen) -> {
            if (port.missedDeadlines == missed) {
              whileRunning(() -> requireSeen(Kind.EVENTS.of(id), text, seen));
            }
          });
    }
    return trackWrite(padding == 0 ? "write" : "large-write", id, text, written)
        .thenApply(done -> highest + count);
  }

  /** Writes one event, as an entity that believes this to be its highest sequence number. */
  public CompletableFuture<Long> writeAfter(String id, long highest) {
    return write(id, highest, /* count= */ 1);
  }

  private void requireSeen(StreamId id, String text, StreamHead seen) {
    JournalHistory history = checker.history(id);
    Long offset = history.offsetOf(text);
    if (offset != null
        && history.versionsSince(id, offset + 1).stream().noneMatch(it -> it.head().equals(seen))) {
      throw new InvariantViolation(
          JOURNAL_READS_ARE_LINEARIZABLE,
          "%s was sent after %s, but does not include it".formatted(seen, text));
    }
  }

  public CompletableFuture<Void> saveSnapshot(String id, long sequenceNr, int padding) {
    String text = newText();
    var snapshot =
        new SnapshotStore.Snapshot(
            sequenceNr, 0, payload(text + " ".repeat(padding)), Optional.empty());
    return trackWrite(
        "save", id, text, snapshots.save(id, snapshot, incarnationOf(id).asOfOffset()));
  }

  CompletableFuture<Void> updateState(String id, long revision, boolean deletes) {
    String text = newText();
    return deletes
        ? trackRequest("state-delete", states.delete(id, revision, 0), done -> {})
        : trackWrite(
            "state-put",
            id,
            text,
            states.put(id, revision, 0, "", payload(text + " ".repeat(padding))));
  }

  public CompletableFuture<Void> deleteEvents(String id, long to) {
    StreamId stream = Kind.EVENTS.of(id);
    Version before = checker.history(stream).latestVersion(stream);
    return trackRequest(
        "delete",
        events.delete(id, to, incarnationOf(id).asOfOffset()),
        done -> {
          Set<String> left =
              new HashSet<>(checker.history(stream).latestVersion(stream).items().values());
          if (before.items().headMap(to + 1).values().stream().anyMatch(left::contains)) {
            throw new InvariantViolation(
                JOURNAL_RESPONSES_MATCH_LOG,
                "%s still has %s after a deletion to %s".formatted(id, left, to));
          }
        });
  }

  CompletableFuture<Void> deleteSnapshots(String id, long from, long to) {
    return trackRequest(
        "drop", snapshots.delete(id, new SnapshotRange(from, to, 0, 0)), done -> {});
  }

  public CompletableFuture<Void> purge(String id) {
    return trackRequest("purge", events.purge(id, ""), done -> {});
  }

  /**
   * Replays all events of the entity, checks them against the log, and returns the highest sequence
   * number.
   */
  public CompletableFuture<Long> recover(String id) {
    return recover(id, 0);
  }

  /**
   * Recovers an entity that has loaded a snapshot from another snapshot store.
   *
   * @param snapshotSequenceNr the snapshot's sequence number, which may be ahead of the events
   */
  public CompletableFuture<Long> recover(String id, long snapshotSequenceNr) {
    incarnations.remove(id);
    List<String> failed =
        inDoubt.keySet().stream().filter(it -> inDoubt.get(it).persistenceId().equals(id)).toList();
    StreamId stream = Kind.EVENTS.of(id);
    long endOffsetAtRequest = checker.history(stream).end();
    SortedMap<Long, String> found = new TreeMap<>();
    return trackRequest(
            "recover",
            incarnationOf(id)
                .recover(events, snapshotSequenceNr, Optional.empty())
                .thenCompose(
                    head ->
                        readAll(events.replay(id, head, 1, Long.MAX_VALUE), found)
                            .thenApply(done -> head.sequenceNr())),
            highest -> {
              require(stream, endOffsetAtRequest, highest, it -> it.head().sequenceNr());
              require(stream, endOffsetAtRequest, found, it -> it.items().headMap(highest + 1));
              failed.stream()
                  .filter(it -> checker.history(stream).offsetOf(it) == null)
                  .forEach(it -> checker.rejectedWrites.put(it, stream));
              failed.forEach(inDoubt::remove);
              gaps.put(id, Math.max(0, snapshotSequenceNr - highest));
            })
        .thenApply(highest -> Math.max(highest, snapshotSequenceNr));
  }

  private CompletionStage<Void> readAll(EventReplay replay, SortedMap<Long, String> found) {
    if (!replay.hasNext()) {
      return CompletableFuture.completedFuture(null);
    }
    return replay
        .next()
        .thenCompose(
            page -> {
              for (StoredEvent it : page) {
                if (!found.isEmpty()
                    && it.sequenceNr() != found.lastKey() + 1 + JournalHistory.gapBefore(it)) {
                  throw new InvariantViolation(
                      JOURNAL_READS_ARE_LINEARIZABLE,
                      "event %s follows %s".formatted(it.sequenceNr(), found));
                }
                found.put(it.sequenceNr(), JournalHistory.textOf(it.payload()));
              }
              return readAll(replay, found);
            });
  }

  /**
   * Loads and checks the entity's latest snapshot. The result is its payload, or empty if there is
   * no snapshot.
   */
  public CompletableFuture<String> loadSnapshot(String id) {
    StreamId stream = Kind.SNAPSHOTS.of(id);
    long endOffsetAtRequest = checker.history(stream).end();
    return trackRequest(
        "load",
        snapshots
            .loadForRecovery(id, SnapshotRange.ALL, heads -> {}, lookup -> lookup)
            .thenApply(it -> it.map(s -> JournalHistory.textOf(s.state())).orElse("")),
        text -> require(stream, endOffsetAtRequest, text, SimulatedEntities::lastItem));
  }

  /** Loads and checks the entity's durable state, and returns its revision. */
  CompletableFuture<Long> loadState(String id) {
    StreamId stream = Kind.STATE.of(id);
    long endOffsetAtRequest = checker.history(stream).end();
    return trackRequest(
            "state-get",
            states.recover(id),
            it -> {
              String text =
                  it.flatMap(JournalRecord.State::value).map(JournalHistory::textOf).orElse("");
              require(
                  stream,
                  endOffsetAtRequest,
                  revisionOf(it) + text,
                  version -> version.head().sequenceNr() + lastItem(version));
            })
        .thenApply(SimulatedEntities::revisionOf);
  }

  private static long revisionOf(Optional<JournalRecord.State> state) {
    return state.map(JournalRecord.State::revision).orElse(0L);
  }

  private static String lastItem(Version it) {
    return it.items().isEmpty() ? "" : it.items().get(it.items().lastKey());
  }

  private void require(
      StreamId id, long endOffsetAtRequest, Object found, Function<Version, Object> view) {
    List<Object> possible =
        checker.history(id).versionsSince(id, endOffsetAtRequest).stream().map(view).toList();
    if (!possible.contains(found)) {
      throw new InvariantViolation(
          JOURNAL_READS_ARE_LINEARIZABLE,
          "%s read %s of %s, but the log has %s".formatted(name, found, id.key(), possible));
    }
  }

  private CompletableFuture<Void> trackWrite(
      String kind, String id, String text, CompletionStage<Void> call) {
    StreamId stream = Kind.EVENTS.of(id);
    call.whenComplete(
        (done, failure) -> {
          if (!port.stopped && errorOf(failure) == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER) {
            checker.rejectedWrites.put(text, stream);
          } else if (failure != null) {
            inDoubt.put(text, stream);
          }
        });
    return trackRequest(
        kind,
        call,
        done -> {
          if (checker.history(stream).offsetOf(text) == null) {
            throw new InvariantViolation(
                JOURNAL_RESPONSES_MATCH_LOG,
                "%s of %s is acknowledged, but not committed".formatted(text, id));
          }
        });
  }

  /** Returns the error code of a {@link JournalException}, or null for any other failure. */
  public static ErrorCode errorOf(Throwable failure) {
    return FailureCauses.unwrap(failure) instanceof JournalException it ? it.error() : null;
  }

  private <T> CompletableFuture<T> trackRequest(
      String kind, CompletionStage<T> call, Consumer<T> check) {
    pendingRequests++;
    return call.whenComplete(
            (result, failure) ->
                whileRunning(
                    () -> {
                      pendingRequests--;
                      ErrorCode error = errorOf(failure);
                      sim.coverage.count("journal-" + kind + (failure == null ? "" : "-" + error));
                      if (failure == null) {
                        check.accept(result);
                      } else if (error == null || error == ErrorCode.CORRUPT_MESSAGE) {
                        throw new InvariantViolation(
                            JOURNAL_READS_ARE_LINEARIZABLE,
                            kind + " failed: " + FailureCauses.unwrap(failure),
                            failure);
                      }
                    }))
        .toCompletableFuture();
  }

  private void whileRunning(Runnable check) {
    if (!port.stopped) {
      checker.check(check);
    }
  }
}
