package io.tidemark.machines;

import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.codec.StateCodec;
import io.tidemark.machines.internal.codec.ValueCodec;
import io.tidemark.machines.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machines.internal.codec.schema.SchemaFingerprint;
import io.tidemark.machines.internal.codec.schema.StructuralEquality;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import io.tidemark.machines.internal.core.model.MachineSettings;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.reflect.FormerClasses;
import io.tidemark.machines.internal.reflect.StateFingerprint;
import io.tidemark.machines.internal.reflect.ValueConverters;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the typed handlers of a {@code MachineType} to the runtime, which handles commands, events
 * and replies only in serialized form. It deserializes the input, finds the handler for its class,
 * and serializes what the handler returns.
 */
final class MachineTypeAdapter<E, S> implements MachineTypeLogic<S> {

  private final String name;
  private final S emptyState;
  private final HandlerRegistry<E, S> handlers;
  private final MachineSettings settings;
  private final List<SchemaChangeStep.EmptyState> formerEmptyStates;

  /** The codec for commands and queries. */
  private final ValueCodec requestCodec;

  private final ValueCodec eventCodec;
  private final StateCodec stateCodec;
  private final String schemaFingerprint;
  private final StructuralEquality equality;

  /** The codecs for replies, by the class of the command or query. */
  private final Map<Class<?>, ValueCodec> replyCodecs = new HashMap<>();

  private final Map<Integer, FormerClasses> classesByVersion = new ConcurrentHashMap<>();

  /**
   * Creates the type's codecs, and throws if a declared class or the empty state cannot be stored.
   */
  MachineTypeAdapter(
      String name,
      S emptyState,
      HandlerRegistry<E, S> handlers,
      MachineSettings settings,
      AkkaSerializerBindings bindings) {
    this.name = name;
    this.emptyState = emptyState;
    this.handlers = handlers;
    this.settings = settings;
    this.equality = StructuralEquality.CONTENT.withConverters(converters());
    var codecs =
        new ValueCodec.Factory(
            "machine type '%s'".formatted(name), handlers.schemaHistory(), bindings);
    for (Class<?> rawClass : handlers.queries().keySet()) {
      replyCodecs.put(
          rawClass,
          codecs.forReplies(rawClass, TypeIntrospection.replyTypeOf(rawClass, Query.class)));
    }
    for (Class<?> rawClass : handlers.commands().keySet()) {
      replyCodecs.put(
          rawClass,
          codecs.forReplies(rawClass, TypeIntrospection.replyTypeOf(rawClass, Command.class)));
    }
    this.requestCodec = codecs.forCommandsAndQueries(replyCodecs.keySet());
    this.eventCodec = codecs.forEvents(handlers.events().keySet());
    this.stateCodec = new StateCodec(codecs, emptyState);
    this.formerEmptyStates =
        handlers.schemaHistory().stepsOfKind(SchemaChangeStep.EmptyState.class);
    // Fail at startup, rather than at the first snapshot, if the state cannot be stored.
    snapshot(emptyState);
    this.schemaFingerprint =
        SchemaFingerprint.of(
                handlers.events().keySet(),
                TypeIntrospection.storedClassOf(emptyState),
                handlers.schemaHistory())
            + "/"
            + StateFingerprint.of(emptyState, 0, handlers.schemaHistory().converters());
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
    return emptyState;
  }

  @Override
  public ValueConverters converters() {
    return handlers.schemaHistory().converters();
  }

  @Override
  public FormerClasses classesOf(int version) {
    return classesByVersion.computeIfAbsent(
        version, it -> handlers.schemaHistory().after(it).formerClasses());
  }

  @Override
  public Map<String, Predicate<? super S>> lists() {
    return handlers.lists();
  }

  @Override
  public boolean isCurrentOrFormerEmptyState(Payload snapshot) {
    return matchesSnapshot(emptyState, snapshot)
        || formerEmptyStates.stream()
            .anyMatch(it -> equality.areEqual(it.former(), restore(snapshot)));
  }

  /**
   * Returns whether a state machine may be deleted, because its state is the empty state. It
   * compares fields, because the state's {@code equals} may ignore data that a deletion would lose.
   * It also prevents deletion while a rollback to a version with another empty state is possible.
   */
  @Override
  public boolean mayDelete(S state, int version) {
    return equality.areEqual(state, emptyState)
        && formerEmptyStates.stream().allMatch(it -> it.version() < version);
  }

  private <H> H requireHandler(
      Map<Class<?>, H> handlersByClass, String handlerKind, Object message) {
    return HandlerRegistry.requireHandler(name, handlersByClass, handlerKind, message);
  }

  /** Returns the codec for the reply to a command or query, or throws if it has no handler. */
  private ValueCodec replyCodecFor(Object request) {
    return requireHandler(replyCodecs, request instanceof Command ? "Command" : "Query", request);
  }

  @Override
  public Payload encodeCall(Object message) {
    // Reject a command or query without a handler before it is sent or stored.
    replyCodecFor(message);
    return requestCodec.encode(message);
  }

  @Override
  public Object decodeCall(Payload call) {
    return requestCodec.decodeNonNull(call);
  }

  @Override
  public @Nullable Object decodeReply(Object message, Payload reply) {
    return replyCodecFor(message).decode(reply);
  }

  @Override
  public Set<Class<?>> queryClasses() {
    return handlers.queries().keySet();
  }

  @Override
  public Object decodeEvent(Payload event) {
    return eventCodec.decodeNonNull(event);
  }

  @Override
  public Decision<S> decide(S state, Payload command, Context context) {
    Object message = decodeCall(command);
    Effects<E, S> effects = new Effects<>(context);
    Effect<E, S, ?> effect =
        requireHandler(handlers.commands(), "Command", message).apply(state, message, effects);
    return encodeEffect(
        effect.events,
        effect.timers,
        newState -> {
          Object reply = effect.reply.apply(newState);
          // Check only after the reply function has run, because it could use a builder too.
          effects.createdParts.requireAllIn(effect);
          return replyCodecFor(message).encode(reply);
        });
  }

  /** Serializes the events and timers of a handler's effect. */
  private Decision<S> encodeEffect(
      List<E> persisted, List<Effect.Timer> timers, Function<S, Payload> reply) {
    List<Payload> eventPayloads = new ArrayList<>(persisted.size());
    for (E event : persisted) {
      // An event without a handler must not reach the log, because no replica could apply it.
      requireHandler(handlers.events(), "Event", event);
      eventPayloads.add(eventCodec.encode(event));
    }
    if (timers.isEmpty()) {
      return new Decision<>(eventPayloads, List.of(), reply);
    }
    return new Decision<>(eventPayloads, timers.stream().map(this::encodeTimer).toList(), reply);
  }

  private Timer encodeTimer(Effect.Timer timer) {
    Command<?, ?> timerCommand = timer.command();
    Payload command = timerCommand == null ? null : encodeCall(timerCommand);
    return new Timer(timer.key(), command, timer.delayMs(), timer.fireAtMs());
  }

  @Override
  public boolean isSameCommand(Payload first, Payload second) {
    return StructuralEquality.ANY_ORDER
        .withConverters(converters())
        .areEqual(requestCodec.decode(first), requestCodec.decode(second));
  }

  @Override
  public S apply(S state, Payload payload) {
    Object event = eventCodec.decodeNonNull(payload);
    return Objects.requireNonNull(
        requireHandler(handlers.events(), "Event", event).apply(state, event),
        "an event handler returned null");
  }

  @Override
  public Payload query(S state, Payload payload) {
    Object query = requestCodec.decodeNonNull(payload);
    return replyCodecFor(query)
        .encode(requireHandler(handlers.queries(), "Query", query).apply(state, query));
  }

  /**
   * Serializes a state, and verifies the snapshot by reading it back. The codec should make that
   * unnecessary, but a snapshot lets compaction delete the events, so a mistake would be permanent.
   */
  @Override
  public Payload snapshot(S state) {
    Payload snapshot = stateCodec.encode(state);
    S copy = restore(snapshot);
    // If the restored state had a different hash, a replica that starts from the snapshot would
    // appear to diverge at the next event.
    if (!equality.areEqual(state, copy)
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
    return (S) stateCodec.decode(snapshot);
  }

  @Override
  public boolean matchesSnapshot(S state, Payload snapshot) {
    return equality.areEqual(state, restore(snapshot));
  }

  @Override
  public boolean matchesSnapshotInAnyOrder(S state, Payload snapshot) {
    return StructuralEquality.ANY_ORDER
        .withConverters(converters())
        .areEqual(state, restore(snapshot));
  }
}
