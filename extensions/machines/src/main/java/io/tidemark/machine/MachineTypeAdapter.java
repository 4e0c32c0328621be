package io.tidemark.machine;

import io.tidemark.machine.internal.CodecContext;
import io.tidemark.machine.internal.MachineTypeLogic;
import io.tidemark.machine.internal.codec.OperatorCommandCodec;
import io.tidemark.machine.internal.codec.StateCodec;
import io.tidemark.machine.internal.codec.ValueCodec;
import io.tidemark.machine.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machine.internal.codec.schema.SchemaFingerprint;
import io.tidemark.machine.internal.codec.schema.StructuralEquality;
import io.tidemark.machine.internal.codec.schema.TypeIntrospection;
import io.tidemark.machine.internal.core.call.ExternalCallProgress;
import io.tidemark.machine.internal.core.call.StoredFailure;
import io.tidemark.machine.internal.core.model.MachineSettings;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.ResultCommand;
import io.tidemark.machine.internal.reflect.StateFingerprint;
import io.tidemark.machine.internal.reflect.ValueConverters;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the typed handlers of a {@code MachineType} to the runtime, which handles commands, events
 * and replies only in serialized form. It deserializes the input, finds the handler for its class,
 * and serializes what the handler returns.
 */
final class MachineTypeAdapter<E, S> implements MachineTypeLogic<S> {
  private record Failure(
      Reason reason,
      String message,
      Optional<String> exceptionClass,
      long attempts,
      Optional<String> callId)
      implements RequestFailure {
    Failure(StoredFailure stored) {
      this(
          Reason.valueOf(stored.kind().name()),
          stored.message(),
          Optional.of(stored.exceptionClass()).filter(it -> !it.isEmpty()),
          stored.attempts(),
          Optional.of(stored.callId()).filter(it -> !it.isEmpty()));
    }
  }

  private final String name;
  private final S empty;
  private final HandlerRegistry<E, S> handlers;
  private final MachineSettings settings;
  private final List<SchemaChangeStep.EmptyState> formerEmpty;
  /** The codec for commands and queries. */
  private final ValueCodec calls;
  private final OperatorCommandCodec operatorCommands;
  private final ValueCodec events;
  private final StateCodec states;
  private final String schemaFingerprint;
  private final StructuralEquality equality;
  private final MachineMessageCodec messages;
  private final ExternalCallAdapter outside;

  /** The codecs for replies, by the class of the command or query. */
  private final Map<Class<?>, ValueCodec> replies = new HashMap<>();

  /** Creates the type's codecs, and throws if a declared class or the empty state cannot be stored. */
  MachineTypeAdapter(
      String name,
      S empty,
      HandlerRegistry<E, S> handlers,
      MachineSettings settings,
      @Nullable ExternalCalls functions,
      CodecContext codec) {
    this.name = name;
    this.empty = empty;
    this.handlers = handlers;
    this.settings = settings;
    this.equality = StructuralEquality.CONTENT.using(converters());
    var codecs =
        new ValueCodec.Factory(
            "machine type '%s'".formatted(name), handlers.changes(), codec.bindings());
    for (Class<?> rawClass : handlers.queries().keySet()) {
      replies.put(
          rawClass, codecs.replies(rawClass, TypeIntrospection.replyOf(rawClass, Query.class)));
    }
    for (Class<?> rawClass : handlers.commands().keySet()) {
      replies.put(
          rawClass, codecs.replies(rawClass, TypeIntrospection.replyOf(rawClass, Command.class)));
    }
    this.calls = codecs.calls(replies.keySet());
    this.operatorCommands = new OperatorCommandCodec(codecs, calls, handlers.operatorCommands());
    this.events = codecs.events(handlers.events().keySet());
    this.states = new StateCodec(codecs, empty);
    this.messages = new MachineMessageCodec(codec, codecs, handlers.failures().keySet());
    this.outside = new ExternalCallAdapter(name, codecs, functions, handlers);
    this.formerEmpty = handlers.changes().ofKind(SchemaChangeStep.EmptyState.class);
    // Fail at startup, rather than at the first snapshot, if the state cannot be stored.
snapshot(empty);
    this.schemaFingerprint =
        SchemaFingerprint.of(
                handlers.events().keySet(), TypeIntrospection.classOf(empty), handlers.changes())
            + "/"
            + StateFingerprint.of(empty, 0, handlers.changes().converters());
  }

  @Override
  public String schemaFingerprint() {
    return schemaFingerprint;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public MachineSettings settings() {
    return settings;
  }

  @Override
  public S empty() {
    return empty;
  }

  @Override
  public ValueConverters converters() {
    return handlers.changes().converters();
  }

  @Override
  public Map<String, Predicate<? super S>> lists() {
    return handlers.lists();
  }

  @Override
  public Map<String, String> operatorCommands() {
    return operatorCommands.templates();
  }

  @Override
  public Payload readOperatorCommand(Payload json) {
    return operatorCommands.read(json);
  }

  @Override
  public boolean wasEmpty(Payload snapshot) {
    return matches(empty, snapshot)
        || formerEmpty.stream().anyMatch(it -> equality.match(it.former(), restore(snapshot)));
  }

  /** Returns whether a state machine may be deleted, because its state is the empty state. It compares fields, because the state's {@code equals} may ignore data that a deletion would lose. It also prevents deletion while a rollback to a version with another empty state is possible. */
  @Override
  public boolean mayDelete(S state, int version) {
    return equality.match(state, empty)
        && formerEmpty.stream().allMatch(it -> it.version() < version);
  }

  private <H> H find(Map<Class<?>, H> all, String what, Object message) {
    return HandlerRegistry.find(name, all, what, message);
  }

  /** Returns the codec for the reply to a command or query, or throws if it has no handler. */
  private ValueCodec repliesTo(Object call) {
    return find(replies, call instanceof Command ? "Command" : "Query", call);
  }

  @Override
  public Payload encodeCall(Object message) {
    // Reject a command or query without a handler before it is sent or stored.
repliesTo(message);
    return calls.encode(message);
  }

  @Override
  public Object decodeCall(Payload call) {
    return ResultCommand.isOne(call) ? decode(ResultCommand.of(call)) : calls.decodeNonNull(call);
  }

  /** Deserializes the result of a message or external call, and throws if this release has no handler for it. The result then counts as unreadable, so that leadership can move to a replica that has the handler. */
  private RequestWithReply decode(ResultCommand result) {
    RequestWithReply outcome =
        result.source().equals(ResultCommand.OUTSIDE)
            ? outside.decode(result)
            : messages.decode(result);
    handlerOf(outcome);
    return outcome;
  }

  /** Returns the result or failure handler for a finished request, or throws if there is none. */
  private ResultHandler<E, S, Object, Object> handlerOf(RequestWithReply result) {
    Object sent = result.request();
    if (result.reply() instanceof StoredFailure failure) {
      var handler = find(handlers.failures(), "Failure", sent);
      return (state, request, reply, effects) ->
          handler.apply(state, request, new Failure(failure), effects);
    }
    // A sender that has only a failure handler still receives successful replies. Ignore them
    // instead of parking them for lack of a result handler.
    if (sent instanceof Command && handlers.awaits(sent)) {
      return handlers
          .results()
          .getOrDefault(
              TypeIntrospection.classOf(sent), (state, request, reply, effects) -> effects.none());
    }
    return find(handlers.results(), "Result", sent);
  }

  @Override
  public Object decodeRequest(Payload request) {
    return outside.decode(request);
  }

  @Override
  public CallClass callClassOf(Payload request) {
    return outside.callClassOf(request);
  }

  @Override
  public Runnable attempt(
      ExternalCallAction call,
      ExternalCallProgress progress,
      BiConsumer<@Nullable Payload, @Nullable Throwable> outcome) {
    return outside.attempt(call, progress, outcome);
  }

  @Override
  public @Nullable Object decodeReply(Object message, Payload reply) {
    return repliesTo(message).decode(reply);
  }

  @Override
  public Set<Class<?>> queries() {
    return handlers.queries().keySet();
  }

  @Override
  public Object decodeEvent(Payload event) {
    return events.decodeNonNull(event);
  }

  @Override
  public Decision<S> decide(S state, Payload command, Context context) {
    Object message = decodeCall(command);
    Effects<E, S> effects = new Effects<>(context);
    if (message instanceof RequestWithReply outcome) {
      // A null reply is passed on, because the application's reply type may allow it.
Function<Object, Effect.Builder<E, S>> handleReply = reply -> handlerOf(outcome).apply(state, outcome.request(), reply, effects);
Effect<E, S, Payload> effect = handleReply.apply(outcome.reply())
              .thenReply(after -> Payload.NONE);
      effects.tally.requireAllIn(effect);
      return encode(effect.events, effect.actions, effect.reply);
    }
    Effect<E, S, ?> effect =
        find(handlers.commands(), "Command", message).apply(state, message, effects);
    return encode(
        effect.events,
        effect.actions,
        after -> {
          Object reply = effect.reply.apply(after);
          // Check only after the reply function has run, because it could use a builder too.
          effects.tally.requireAllIn(effect);
          return repliesTo(message).encode(reply);
        });
  }

  /** Serializes the events, timers, messages and external calls of a handler's effect. */
  private Decision<S> encode(
      List<E> persisted, List<Effect.Action> actions, Function<S, Payload> reply) {
    List<Payload> written = new ArrayList<>(persisted.size());
    for (E event : persisted) {
      // An event without a handler must not reach the log, because no replica could apply it.
find(handlers.events(), "Event", event);
      written.add(events.encode(event));
    }
    if (actions.isEmpty()) {
      return new Decision<>(written, List.of(), reply);
    }
    Decision<S> all =
        new Decision<>(written, new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), reply);
    for (Effect.Action action : actions) {
      if (action instanceof Effect.Timer timer) {
        Command<?, ?> later = timer.command();
        Payload command = later == null ? null : encodeCall(later);
        all.timers().add(new Timer(timer.key(), command, timer.delayMs(), timer.atMs()));
      } else if (action instanceof Effect.Send send) {
        all.messages().add(messages.encode(send, handlers.awaits(send.command())));
      } else if (action instanceof Effect.ExternalCallAction call) {
        all.calls().add(outside.encode(call.key(), call.call()));
      } else {
        throw new IllegalArgumentException("unexpected " + action);
      }
    }
    return all;
  }

  @Override
  public boolean isSameCommand(Payload first, Payload second) {
    return StructuralEquality.ANY_ORDER
        .using(converters())
        .match(calls.decode(first), calls.decode(second));
  }

  @Override
  public S apply(S state, Payload payload) {
    Object event = events.decodeNonNull(payload);
    return Objects.requireNonNull(
        find(handlers.events(), "Event", event).apply(state, event),
        "an event handler returned null");
  }

  @Override
  public Payload query(S state, Payload payload) {
    Object query = calls.decodeNonNull(payload);
    return repliesTo(query).encode(find(handlers.queries(), "Query", query).apply(state, query));
  }

  /** Serializes a state, and verifies the snapshot by reading it back. The codec should make that unnecessary, but a snapshot lets compaction delete the events, so a mistake would be permanent. */
  @Override
  public Payload snapshot(S state) {
    Payload snapshot = states.encode(state);
    S copy = restore(snapshot);
    // If the restored state had a different hash, a replica that starts from the snapshot would
    // appear to diverge at the next event.
    if (!equality.match(state, copy)
        || StateFingerprint.of(state, 0, converters())
            != StateFingerprint.of(copy, 0, converters())) {
      throw new IllegalArgumentException(
          "a state of machine type '%s' changes when it is stored and read again; make %s a record of plain values"
              .formatted(name, state.getClass().getName()));
    }
    return snapshot;
  }

  @Override
  @SuppressWarnings("unchecked")
  public S restore(Payload snapshot) {
    return (S) states.decode(snapshot);
  }

  @Override
  public boolean matches(S state, Payload snapshot) {
    return equality.match(state, restore(snapshot));
  }
}
