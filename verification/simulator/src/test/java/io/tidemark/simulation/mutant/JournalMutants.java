package io.tidemark.simulation.mutant;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.Compression;
import io.tidemark.internal.entityjournal.EntityHeads;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.Append;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotPart;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.standby.ReplicatedState;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.simulation.JournalHistory;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedJournalClient;
import io.tidemark.simulation.Simulation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Deliberate bugs in the replicated journal for entities, such as accepting a write with an
 * outdated sequence number. They intercept requests to the real code. Tests enable one {@link
 * Mutant} at a time, to prove that the simulator detects it.
 */
final class JournalMutants {
  private JournalMutants() {}

  /** Passes everything on; a mutant overrides one method. */
  private static class Passing implements JournalPartitions {
    final SimulatedJournalClient port;

    Passing(SimulatedJournalClient port) {
      this.port = port;
    }

    Append changed(Append append) {
      return append;
    }

    @Override
    public CompletionStage<ScanPage> scan(OperationKind kind, int partition, ScanRequest scan) {
      return port.scan(kind, partition, scan);
    }

    @Override
    public CompletionStage<JournalCommand.Result> run(int partition, JournalCommand command) {
      return port.run(partition, command instanceof Append it ? changed(it) : command);
    }

    @Override
    public CompletionStage<Optional<EntityHeads>> settledHeads(
        int partition, String persistenceId) {
      return port.settledHeads(partition, persistenceId);
    }

    @Override
    public CompletionStage<StreamHead> head(int partition, String key) {
      return port.head(partition, key);
    }

    @Override
    public CompletionStage<ReadStreamResponse> read(int partition, StreamWalk walk) {
      return port.read(partition, walk);
    }

    @Override
    public JournalTopic journal() {
      return port.journal();
    }

    @Override
    public int maxBytes() {
      return port.maxBytes();
    }

    @Override
    public int node() {
      return port.node();
    }
  }

  /** Sees each call of the runtime to the state. */
  private abstract static class Intercepting extends MutationPoints {
    abstract Object call(
        ReplicatedState state, String method, Object[] arguments, Supplier<Object> next);

    @Override
    public ReplicatedState state(ReplicatedState state) {
      return (ReplicatedState)
          java.lang.reflect.Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {ReplicatedState.class},
              (proxy, method, arguments) ->
                  call(
                      state,
                      method.getName(),
                      arguments,
                      () -> {
                        try {
                          return method.invoke(state, arguments);
                        } catch (ReflectiveOperationException e) {
                          throw e.getCause() instanceof RuntimeException it
                              ? it
                              : new IllegalStateException(e);
                        }
                      }));
    }
  }

  /** The leader does not check a write's sequence number. */
  static final class StaleWriterAccepted extends MutationPoints {
    @Override
    public JournalPartitions streams(Simulation sim, SimulatedJournalClient port) {
      return new Passing(port) {
        @Override
        Append changed(Append it) {
          return new Append(it.key(), JournalCommand.ANY, it.offset(), it.since(), it.entries());
        }
      };
    }
  }

  /** The leader checks the sequence number only against committed records. */
  static final class InFlightNotCounted extends Intercepting {
    private final Map<ReplicatedState, ReplicatedStateLog> logs = new HashMap<>();

    @Override
    Object call(ReplicatedState state, String method, Object[] arguments, Supplier<Object> next) {
      if (method.equals("lead")) {
        logs.put(state, (ReplicatedStateLog) arguments[0]);
      } else if (method.equals("command")) {
        state.stepDown();
        state.lead(logs.get(state));
      }
      return next.get();
    }
  }

  /** A replica answers with its head without asking the leader. */
  static final class HeadUnconfirmed extends MutationPoints {
    @Override
    public JournalPartitions streams(Simulation sim, SimulatedJournalClient port) {
      return new Passing(port) {
        @Override
        public CompletionStage<StreamHead> head(int partition, String key) {
          // Not for events, whose heads would show the next mutant instead.
          return key.startsWith("events/")
              ? port.head(partition, key)
              : port.head(OperationKind.READ_LOCAL, partition, key);
        }

        @Override
        public CompletionStage<Optional<EntityHeads>> settledHeads(
            int partition, String persistenceId) {
          return port.askForHeads(OperationKind.READ_LOCAL, partition, persistenceId);
        }
      };
    }
  }

  /** A request for the head overtakes the node's writes. */
  static final class HeadBeforeOwnWrites extends MutationPoints {
    @Override
    public JournalPartitions streams(Simulation sim, SimulatedJournalClient port) {
      SimulatedJournalClient other = new SimulatedJournalClient(sim, 'o', -1);
      return new Passing(port) {
        @Override
        public CompletionStage<StreamHead> head(int partition, String key) {
          return other.head(partition, key);
        }
      };
    }
  }

  /** A deletion does not give the index the highest number, so that is lost with the events. */
  static final class HighestCleaned extends Intercepting {
    @Override
    Object call(ReplicatedState state, String method, Object[] arguments, Supplier<Object> next) {
      if (method.equals("apply")
          && arguments[0] instanceof Record it
          && it.value() != null
          && StreamId.parse(it.key()) != null
          && JournalRecord.decode(it.value()) instanceof JournalRecord.EventsDeleted) {
        List<StreamHead> known = new ArrayList<>();
        state.query(it.key(), answer -> known.add(JournalCommand.Result.decode(answer).head()));
        return known.contains(StreamHead.NONE) && StreamLinkHeader.in(it.headers()).number() > 0
            ? null
            : next.get();
      }
      return next.get();
    }
  }

  /** A deletion that ends inside an atomic write lets compaction remove all of that write. */
  static final class KeepFromInsideWrite extends MutationPoints {
    @Override
    public JournalPartitions streams(Simulation sim, SimulatedJournalClient port) {
      return new Passing(port) {
        @Override
        Append changed(Append it) {
          Entry entry = it.entries().get(0);
          StreamId id = StreamId.parse(UTF_8.encode(it.key()));
          JournalHistory history = sim.journal.history(id);
          if (JournalRecord.decode(entry.value()) instanceof JournalRecord.EventsDeleted deleted) {
            Long offset = history.offsetOf(history.last(id).items().get(deleted.toSequenceNr()));
            if (offset != null && offset == entry.keepFrom()) {
              return new Append(
                  it.key(),
                  it.number(),
                  it.offset(),
                  it.since(),
                  List.of(new Entry(0, offset + 1, entry.value())));
            }
          }
          return it;
        }
      };
    }
  }

  /** The newest part of a snapshot counts as its last. */
  static final class HalfSnapshotLoaded extends MutationPoints {
    @Override
    public JournalPartitions streams(Simulation sim, SimulatedJournalClient port) {
      return new Passing(port) {
        @Override
        public CompletionStage<ReadStreamResponse> read(int partition, StreamWalk walk) {
          return port.read(partition, walk)
              .thenApply(it -> isHead(sim, it.page().records()) ? withLastPart(it) : it);
        }
      };
    }

    private static boolean isHead(Simulation sim, List<Record> records) {
      StreamId id = records.isEmpty() ? null : StreamId.parse(records.get(0).key());
      return id != null
          && id.kind() == StreamId.Kind.SNAPSHOTS
          && sim.journal.history(id).last(id).head().offset() == records.get(0).offset();
    }

    private static ReadStreamResponse withLastPart(ReadStreamResponse response) {
      RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 1_024);
      for (Record it : response.page().records()) {
        ByteBuffer value = it.value();
        if (batch.count() == 0 && JournalRecord.decode(value) instanceof SnapshotPart part) {
          value =
              new SnapshotPart(part.sequenceNr(), 0, part.index(), part.index() + 1, part.bytes())
                  .encode();
        }
        batch.append(it.timestamp(), it.key(), value, it.headers());
      }
      return response.withBatch(batch.build(0, -1));
    }
  }

  /** A recovery only reads the committed head. So commands have no deadline, either. */
  static final class RecoveryOnlyReads extends MutationPoints {
    @Override
    public JournalPartitions streams(Simulation sim, SimulatedJournalClient port) {
      return new Passing(port) {
        @Override
        public CompletionStage<JournalCommand.Result> run(int partition, JournalCommand command) {
          return command instanceof JournalCommand.Recover it
              ? head(partition, it.key())
                  .thenApply(head -> new JournalCommand.Result(true, head, JournalCommand.ANY, 0))
              : super.run(partition, command);
        }

        @Override
        public CompletionStage<Optional<EntityHeads>> settledHeads(
            int partition, String persistenceId) {
          return CompletableFuture.completedFuture(Optional.empty());
        }
      };
    }
  }

  /** The leader answers a recovery's read although one of the entity's writes is uncommitted. */
  static final class RecoveryIgnoresUncommitted extends Intercepting {
    @Override
    Object call(ReplicatedState state, String method, Object[] arguments, Supplier<Object> next) {
      String query =
          method.equals("query")
              ? UTF_8.decode(((ByteBuffer) arguments[0]).duplicate()).toString()
              : "";
      if (query.startsWith(EntityHeads.QUERY_PREFIX)) {
        List<StreamHead> committed = new ArrayList<>();
        for (StreamId.Kind kind : StreamId.Kind.values()) {
          String key = kind.of(query.substring(EntityHeads.QUERY_PREFIX.length())).key();
          state.query(
              UTF_8.encode(key),
              reply -> committed.add(JournalCommand.Result.decode(reply).head()));
        }
        var heads =
            new EntityHeads(
                committed.get(0), committed.get(1), committed.get(2), JournalCommand.ANY, 0);
        @SuppressWarnings("unchecked")
        var answer = (Consumer<ByteBuffer>) arguments[1];
        arguments[1] =
            (Consumer<ByteBuffer>)
                reply -> answer.accept(EntityHeads.decode(reply).orElse(heads).encode());
      }
      return next.get();
    }
  }

  /** A recovery only reads although a command that its node has given up is still on its way. */
  static final class RecoveryIgnoresFailedCommand extends MutationPoints {
    @Override
    public JournalPartitions streams(Simulation sim, SimulatedJournalClient port) {
      return new Passing(port) {
        @Override
        public CompletionStage<Optional<EntityHeads>> settledHeads(
            int partition, String persistenceId) {
          return port.askForHeads(OperationKind.READ_LEADER, partition, persistenceId);
        }
      };
    }
  }

  /** Compaction ignores the limit that protects an outbox's unread events. */
  static final class CleanerPassesOutbox extends Intercepting {
    @Override
    Object call(ReplicatedState state, String method, Object[] arguments, Supplier<Object> next) {
      return method.equals("compactionLimit") ? arguments[0] : next.get();
    }
  }

  static final class NewIdForEachAttempt extends MutationPoints {
    private final Map<List<?>, Object> latest = new HashMap<>();

    @Override
    public <A> Consumer<A> attempt(Object sender, long requestId, Consumer<A> answer) {
      List<?> question = List.of(sender, requestId);
      latest.put(question, answer);
      return it -> {
        if (latest.get(question) == answer) {
          answer.accept(it);
        }
      };
    }
  }
}
