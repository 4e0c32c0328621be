package io.tidemark.simulation.mutant;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Replied;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.standby.ReplicatedState;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machine.internal.core.MachineHost;
import io.tidemark.machine.internal.core.MachinesStatus;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineReply;
import io.tidemark.machine.internal.core.model.ParkedWorkEntry;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedStandby;
import io.tidemark.simulation.engine.VirtualTimeScheduler;
import io.tidemark.simulation.model.CommandRecordingMachine;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Deliberate bugs in the runtime of replicated state machines, such as running a retried command
 * twice or reading uncommitted state. They wrap the real code and alter its records, requests or
 * responses. Tests enable one {@link Mutant} at a time, to prove that the simulator detects it.
 */
public final class MachineMutants {
  private MachineMutants() {}

  private static boolean isSession(Record record) {
    return record.value() != null
        && record.key().remaining() == 11
        && record.key().getShort(0) == 0;
  }

  private static boolean isTimer(ByteBuffer key) {
    return key.remaining() > 2 && key.get(0) == 0 && key.get(1) == 't';
  }

  public static boolean isKey(Record record) {
    return record.key().equals(ByteBuffer.wrap(new byte[] {0, 'i', 0}));
  }

  private static char partOf(Record record) {
    return record.headers().stream()
        .filter(it -> it.key().equals("tidemark.snapshot"))
        .map(it -> (char) it.value().get(0))
        .findFirst()
        .orElse('-');
  }

  private static Record withoutKeepFrom(Record it) {
    List<Header> others =
        it.headers().stream()
            .filter(h -> !h.key().equals(KeepFromHeader.NAME))
            .map(
                h ->
                    h.key().equals(KeepFromHeader.KEEP_ALL)
                        ? new Header(StreamLinkHeader.NAME, h.value())
                        : h)
            .toList();
    return new Record(it.offset(), it.timestamp(), it.key(), it.value(), others);
  }

  private static ProduceRequest with(ProduceRequest request, List<Record> records) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 1_024);
    records.forEach(it -> batch.append(it.timestamp(), it.key(), it.value(), it.headers()));
    return request.withBatches(batch.build(0, -1));
  }

  static List<Record> recordsOf(ProduceRequest request) {
    return RecordBatch.at(request.batches(), 0).records();
  }

  /** Writes other records than the leader has applied. */
  abstract static class Rewriting extends MutationPoints {
    abstract Record changed(Record record);

    @Override
    public void standbyAsks(
        SimulatedStandby standby, ReplicaRequest<?> request, Consumer<Response> answer, Next next) {
      next.send(
          request instanceof ProduceRequest it
              ? with(it, recordsOf(it).stream().map(this::changed).toList())
              : request,
          answer);
    }
  }

  /** The log does not say which commands of a session have run. */
  static final class SessionForgotten extends Rewriting {
    @Override
    Record changed(Record it) {
      if (!isSession(it)) {
        return it;
      }
      ByteBuffer onlySecret = ByteBuffer.allocate(29).put(0, it.value(), 0, 9);
      return new Record(it.offset(), it.timestamp(), it.key(), onlySecret, it.headers());
    }
  }

  /** A session's record replaces those with replies that the client has not acknowledged. */
  static final class RepliesCompacted extends Rewriting {
    @Override
    Record changed(Record it) {
      return isSession(it) ? withoutKeepFrom(it) : it;
    }
  }

  /** The cleaner keeps only the last event of a machine. */
  static final class LatestPerKey extends Rewriting {
    @Override
    Record changed(Record it) {
      return it.key().get(0) != 0 && partOf(it) == '-' ? withoutKeepFrom(it) : it;
    }
  }

  /** The events go before their snapshot is complete. */
  static final class FirstChunkReplaces extends Rewriting {
    @Override
    Record changed(Record it) {
      return partOf(it) == 'b' ? withoutKeepFrom(it) : it;
    }
  }

  /** The last chunk also replaces the other chunks, and the events between them. */
  static final class EventsBetweenChunksLost extends Rewriting {
    @Override
    Record changed(Record it) {
      return partOf(it) == 'e' ? withoutKeepFrom(it) : it;
    }
  }

  /** The log does not say that a timer has ended. */
  static final class FiredTimerKept extends Rewriting {
    @Override
    Record changed(Record it) {
      ByteBuffer other = ByteBuffer.wrap(new byte[] {0, 't', '-'});
      return isTimer(it.key()) && it.value() == null
          ? new Record(it.offset(), it.timestamp(), other, null, List.of())
          : it;
    }
  }

  /** A reply is written after its events, in a batch of its own. */
  static MutationPoints sessionInNextBatch() {
    return new LastInNextBatch(MachineMutants::isSession);
  }

  static final class LastInNextBatch extends MutationPoints {
    private final Predicate<Record> which;

    LastInNextBatch(Predicate<Record> which) {
      this.which = which;
    }

    @Override
    public void standbyAsks(
        SimulatedStandby standby, ReplicaRequest<?> request, Consumer<Response> answer, Next next) {
      List<Record> records = request instanceof ProduceRequest it ? recordsOf(it) : List.of();
      int last = records.size() - 1;
      if (last < 1 || !which.test(records.get(last))) {
        next.send(request, answer);
        return;
      }
      ProduceRequest produce = (ProduceRequest) request;
      next.send(
          with(produce, records.subList(0, last)),
          first -> {
            if (first.error() != ErrorCode.NONE) {
              answer.accept(first);
              return;
            }
            next.send(
                with(produce, records.subList(last, last + 1)),
                second ->
                    answer.accept(
                        second.error() == ErrorCode.NONE
                            ? first
                            : produce.refused(ErrorCode.REQUEST_TIMED_OUT, "")));
          });
    }
  }

  /** An append is written even if the one before it was refused. */
  static final class AppendAtAnyOffset extends MutationPoints {
    @Override
    public void standbyAsks(
        SimulatedStandby standby, ReplicaRequest<?> request, Consumer<Response> answer, Next next) {
      next.send(
          request instanceof ProduceRequest it
              ? it.withExpectedOffset(ProduceRequest.ANY_OFFSET)
              : request,
          answer);
    }
  }

  /** Changes the answers that a standby gets. */
  private abstract static class Answering extends MutationPoints {
    abstract Response changed(
        SimulatedStandby standby, ReplicaRequest<?> request, Response response);

    @Override
    public void standbyAsks(
        SimulatedStandby standby, ReplicaRequest<?> request, Consumer<Response> answer, Next next) {
      next.send(
          request,
          it -> answer.accept(it.error() == ErrorCode.NONE ? changed(standby, request, it) : it));
    }
  }

  static final class ReadBeforeApply extends Answering {
    @Override
    Response changed(SimulatedStandby standby, ReplicaRequest<?> request, Response response) {
      return response instanceof ListOffsetsResponse it
          ? ListOffsetsResponse.of(0, it.currentLeader())
          : response;
    }
  }

  /** A read gets the offset of the round before. */
  static final class ReadJoinsOldRound extends Answering {
    private final Map<SimulatedStandby, Response> rounds = new HashMap<>();

    @Override
    Response changed(SimulatedStandby standby, ReplicaRequest<?> request, Response response) {
      return request instanceof ListOffsetsRequest it
              && it.position() == ListOffsetsRequest.Position.LATEST
          ? Objects.requireNonNullElse(rounds.put(standby, response), response)
          : response;
    }
  }

  /** A new leader begins where it is, although records before its marker are not applied. */
  static final class LeadsBeforeMarker extends Answering {
    @Override
    Response changed(SimulatedStandby standby, ReplicaRequest<?> request, Response response) {
      if (response instanceof ProduceResponse it
          && recordsOf((ProduceRequest) request).get(0).key().remaining() == 3
          && standby.host.applied() > 0) {
        long before = Math.min(it.baseOffset(), standby.host.applied() - 1);
        return new ProduceResponse(
            it.error(), before, it.logStartOffset(), it.currentLeader(), "", -1);
      }
      return response;
    }
  }

  /** A replica does not notice that it reads a cleaned log. */
  static final class ReadWithinCleanedLog extends Answering {
    @Override
    Response changed(SimulatedStandby standby, ReplicaRequest<?> request, Response response) {
      return response instanceof FetchResponse it ? it.with(FetchResponse.Cleaned.NONE) : response;
    }
  }

  /** A replica that believes that it leads answers reads by itself. */
  static final class ReadUnconfirmed extends MutationPoints {
    @Override
    public void standbyAsks(
        SimulatedStandby standby, ReplicaRequest<?> request, Consumer<Response> answer, Next next) {
      if (request instanceof ListOffsetsRequest
          && standby.status != null
          && standby.status.leads()) {
        Response own =
            ListOffsetsResponse.of(standby.host.applied(), FetchResponse.CurrentLeader.UNKNOWN);
        standby
            .broker
            .node()
            .after(1, VirtualTimeScheduler.Kind.LOCAL, own, () -> answer.accept(own));
      } else {
        next.send(request, answer);
      }
    }
  }

  /** A leader sends a rejection at once, from its own state. */
  static final class RejectionNotLogged extends MutationPoints {
    @Override
    public void session(
        SimulatedStandby standby, SessionRequest request, Consumer<Response> answer) {
      List<ByteBuffer> calls =
          request instanceof RunCommands ? LengthPrefixedList.split(request.payload()) : List.of();
      List<ByteBuffer> states = new ArrayList<>();
      if (calls.size() == 1
          && StandardCharsets.UTF_8.decode(calls.get(0).duplicate()).toString().contains("try ")
          && standby.status != null
          && standby.status.leads()) {
        standby.state.query(calls.get(0), states::add);
      }
      Payload state =
          states.isEmpty() || states.get(0) == null
              ? null
              : MachineReply.decode(states.get(0)).value();
      if (state == null || !CommandRecordingMachine.rejects(CommandRecordingMachine.text(state))) {
        super.session(standby, request, answer);
        return;
      }
      ByteBuffer rejection =
          CommandRecordingMachine.payload(
                  CommandRecordingMachine.REJECTED + CommandRecordingMachine.text(state))
              .bytes();
      ByteBuffer reply = new FieldWriter().number(0).text("text").rest(rejection).toBuffer();
      answer.accept(Replied.of(standby.host.applied(), List.of(reply)));
    }
  }

  /** A client repeats the commands of an ended session in a new one. */
  static final class EndedSessionReopened extends MutationPoints {
    @Override
    public boolean repeatsAfter(ErrorCode error) {
      return error == ErrorCode.SESSION_EXPIRED;
    }
  }

  static final class RevisionsAreOffsets extends MutationPoints {
    @Override
    public ReplicatedState state(ReplicatedState real) {
      return !(real instanceof MachineHost<?>)
          ? real
          : new Wrapped(real) {
            @Override
            long nextRevision(ReplicatedStateLog log) {
              return log.nextOffset();
            }
          };
    }
  }

  /** Passes all calls on to the state, and knows what is appended but not applied. */
  static class Wrapped implements ReplicatedState {
    record Appended(Record record, Object attachment) {}

    final ReplicatedState state;
    final Deque<Appended> uncommitted = new ArrayDeque<>();

    Wrapped(ReplicatedState state) {
      this.state = state;
    }

    @Override
    public ByteBuffer refusal(ErrorCode error, String reason) {
      return state.refusal(error, reason);
    }

    @Override
    public void apply(Record record, Object attachment) {
      uncommitted.poll();
      state.apply(record, attachment);
    }

    @Override
    public void lead(ReplicatedStateLog log) {
      state.lead(
          (ReplicatedStateLog)
              java.lang.reflect.Proxy.newProxyInstance(
                  ReplicatedStateLog.class.getClassLoader(),
                  new Class<?>[] {ReplicatedStateLog.class},
                  (proxy, method, it) -> {
                    Object result =
                        method.getName().equals("nextRevision")
                            ? (Object) nextRevision(log)
                            : method.invoke(log, it);
                    if (method.getName().equals("append")) {
                      Record record =
                          new Record(
                              (Long) result,
                              0,
                              (ByteBuffer) it[0],
                              (ByteBuffer) it[1],
                              ((List<?>) it[2]).stream().map(Header.class::cast).toList());
                      uncommitted.add(new Appended(record, it[3]));
                    }
                    return result;
                  }));
    }

    long nextRevision(ReplicatedStateLog log) {
      return log.nextRevision();
    }

    @Override
    public void writeCheckpoint(CheckpointWriter out) {
      state.writeCheckpoint(out);
    }

    @Override
    public void readCheckpoint(CheckpointReader in) {
      state.readCheckpoint(in);
    }

    @Override
    public String checkpointSchema() {
      return state.checkpointSchema();
    }

    @Override
    public long checkpointBytes() {
      return state.checkpointBytes();
    }

    void applyUncommitted() {
      List.copyOf(uncommitted).stream()
          .filter(it -> it.attachment() != null)
          .forEach(it -> state.apply(it.record(), it.attachment()));
    }

    @Override
    public void stepDown() {
      uncommitted.clear();
      state.stepDown();
    }

    @Override
    public ByteBuffer command(ByteBuffer command) {
      return state.command(command);
    }

    @Override
    public void query(ByteBuffer query, Consumer<ByteBuffer> answer) {
      state.query(query, answer);
    }

    @Override
    public Runnable watch(ByteBuffer query, long offset, Runnable changed) {
      return state.watch(query, offset, changed);
    }

    @Override
    public void afterApply() {
      state.afterApply();
    }

    @Override
    public void timePassed() {
      state.timePassed();
    }

    @Override
    public void delivered(ByteBuffer delivery, Consumer<SessionResponse> answer) {
      state.delivered(delivery, answer);
    }

    @Override
    public boolean isDueSoon() {
      return state.isDueSoon();
    }

    @Override
    public Object status() {
      return state.status();
    }
  }

  static final class UncommittedStateKept extends MutationPoints {
    @Override
    public ReplicatedState state(ReplicatedState right) {
      return new Wrapped(right) {
        @Override
        public void stepDown() {
          applyUncommitted();
          super.stepDown();
        }
      };
    }
  }

  static final class ReadSeesUncommitted extends MutationPoints {
    @Override
    public ReplicatedState state(ReplicatedState right) {
      return new Wrapped(right) {
        @Override
        public void query(ByteBuffer query, Consumer<ByteBuffer> answer) {
          applyUncommitted();
          super.query(query, answer);
        }
      };
    }
  }

  static final class ParkedDeleted extends MutationPoints {
    private final Predicate<String> keys;

    ParkedDeleted(Predicate<String> keys) {
      this.keys = keys;
    }

    @Override
    public ReplicatedState state(ReplicatedState right) {
      return new Wrapped(right) {
        @Override
        public void timePassed() {
          super.timePassed();
          ParkedWorkEntry it = ((MachinesStatus) status()).oldestParked();
          if (it != null && keys.test(it.key())) {
            command(
                new MachineCall(MachineOperation.DISCARD_TIMER, it.id(), it.key(), Payload.NONE)
                    .encode());
          }
        }
      };
    }
  }

  static final class OwnClockBelieved extends MutationPoints {
    @Override
    public AgreedTime time(AgreedTime agreed, long ownMs) {
      return AgreedTime.exactly(ownMs);
    }
  }

  static final class KeyFitsAnyCommand extends MutationPoints {
    @Override
    public ReplicatedState state(ReplicatedState right) {
      return new Wrapped(right) {
        @Override
        public ByteBuffer command(ByteBuffer command) {
          ByteBuffer reply = super.command(command.duplicate());
          if (reply == null
              || MachineReply.decode(reply).error() != ErrorCode.IDEMPOTENCY_KEY_REUSED) {
            return reply;
          }
          // The last character, 0 or 1, is all that differs from the first command's content.
          ByteBuffer first = LengthPrefixedList.copyOf(command);
          int last = first.limit() - 1;
          return super.command(first.put(last, (byte) (first.get(last) ^ 1)));
        }
      };
    }
  }

  /** Each record that is read for a key seems to have the key of the call that waits. */
  static final class KeyHashTrusted extends Answering {
    private String waiting = "";

    @Override
    public ReplicatedState state(ReplicatedState right) {
      return new Wrapped(right) {
        @Override
        public ByteBuffer command(ByteBuffer command) {
          MachineCall call = MachineCall.decode(command.duplicate());
          waiting = call.key().isEmpty() ? waiting : call.id() + "\0" + call.key();
          return super.command(command);
        }
      };
    }

    @Override
    Response changed(SimulatedStandby standby, ReplicaRequest<?> request, Response response) {
      if (!(response instanceof ReadStreamResponse read) || !isKey(read.page().records().get(0))) {
        return response;
      }
      Record it = read.page().records().get(0);
      FieldReader in = new FieldReader(it.value());
      FieldWriter out = new FieldWriter().number(in.number()).text(waiting);
      in.bytes();
      RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 1_024);
      batch.append(it.timestamp(), it.key(), out.rest(in.rest()).toBuffer(), it.headers());
      return read.withBatch(batch.build(0, -1));
    }
  }

  static final class YoungKeysRemoved extends MutationPoints {
    @Override
    public ReplicatedState state(ReplicatedState right) {
      return new Wrapped(right) {
        @Override
        public void apply(Record it, Object attachment) {
          super.apply(isKey(it) ? withoutKeepFrom(it) : it, attachment);
        }
      };
    }
  }

  /** Release 1 takes a new event for an old one, and drops the marks from a snapshot. */
  static final class UnreadableIgnored extends MutationPoints {
    @Override
    public ReplicatedState state(ReplicatedState right) {
      return right.version() > 1
          ? right
          : new Wrapped(right) {
            @Override
            public void apply(Record it, Object attachment) {
              ByteBuffer value = it.value();
              if (value != null && it.key().get(it.key().position()) != 0) {
                String all = CommandRecordingMachine.text(new Payload("", value));
                value =
                    CommandRecordingMachine.payload(
                            all.replace("new ", "add ").replace(CommandRecordingMachine.MARK, ""))
                        .bytes();
              }
              super.apply(
                  new Record(it.offset(), it.timestamp(), it.key(), value, it.headers()),
                  attachment);
            }
          };
    }
  }

  /** A new leader has only the timers that it has started itself. */
  static final class TimersNotRestarted extends MutationPoints {
    @Override
    public ReplicatedState state(ReplicatedState right) {
      return new Wrapped(right) {
        @Override
        public void apply(Record record, Object attachment) {
          if (!isTimer(record.key()) || record.value() == null) {
            super.apply(record, attachment);
          }
        }
      };
    }
  }
}
