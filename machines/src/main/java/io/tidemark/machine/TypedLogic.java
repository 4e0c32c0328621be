package io.tidemark.machine;

import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machine.core.MachineSettings;
import io.tidemark.machine.core.Payload;
import io.tidemark.machine.internal.PayloadCodec;
import io.tidemark.machine.internal.TypeLogic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Runs the handlers of a type on serialized messages. */
record TypedLogic<E, S>(
    String name, S empty, Handlers<E, S> handlers, MachineSettings settings, PayloadCodec codec)
    implements TypeLogic<S> {

  /** A snapshot always names its class, because the empty state's class may change. */
  private static final JavaType ANY = PayloadCodec.typeOf(Object.class);

  private static final ClassValue<String> NAMES =
      new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
          return type.getSimpleName();
        }
      };

  private <H> Handlers.Entry<H> find(Map<String, Handlers.Entry<H>> all, String what, String type) {
    Handlers.Entry<H> found = all.get(type);
    if (found == null) {
      throw new IllegalArgumentException(
          "type '%s' has no handler for the %s %.200s; add it with on%s"
              .formatted(name, what.toLowerCase(java.util.Locale.ROOT), type, what));
    }
    return found;
  }

  private <H> Handlers.Entry<H> entryOf(
      Map<String, Handlers.Entry<H>> all, String what, Object it) {
    Class<?> type = it instanceof Enum<?> constant ? constant.getDeclaringClass() : it.getClass();
    Handlers.Entry<H> found = find(all, what, NAMES.get(type));
    return found.type().hasRawClass(type) ? found : find(all, what, type.getName() + " ");
  }

  private Handlers.Entry<?> entryOfCall(Object message) {
    return message instanceof Command<?, ?>
        ? entryOf(handlers.commands(), "Command", message)
        : entryOf(handlers.queries(), "Query", message);
  }

  @Override
  public Payload encodeCall(Object message) {
    return codec.encode(entryOfCall(message).name(), message);
  }

  @Override
  public Object decodeReply(Object message, Payload reply) {
    return codec.decodeValue(reply, entryOfCall(message).reply());
  }

  @Override
  public Object decodeEvent(Payload event) {
    return codec.decode(
        event, find(handlers.events(), "Event", PayloadCodec.nameOf(event)).type(), true);
  }

  @Override
  public Decision<S> decide(S state, Payload command, Context context) {
    var entry = find(handlers.commands(), "Command", PayloadCodec.nameOf(command));
    Object message = codec.decode(command, entry.type(), false);
    Effect<E, S, ?> effect = entry.handler().apply(state, message, new Effects<>(context));
    List<Payload> events = new ArrayList<>(effect.events.size());
    for (E event : effect.events) {
      events.add(codec.encode(entryOf(handlers.events(), "Event", event).name(), event));
    }
    List<Timer> timers = new ArrayList<>(effect.timers.size());
    for (Effect.Timer it : effect.timers) {
      Command<?, ?> later = it.command();
      timers.add(
          new Timer(it.key(), later == null ? null : encodeCall(later), it.delayMs(), it.atMs()));
    }
    return new Decision<>(
        events, timers, after -> codec.encodeValue(effect.reply.apply(after), entry.reply()));
  }

  @Override
  public boolean isSameCommand(Payload first, Payload second) {
    return commandOf(first).equals(commandOf(second));
  }

  private Object commandOf(Payload command) {
    return codec.decode(
        command, find(handlers.commands(), "Command", PayloadCodec.nameOf(command)).type(), false);
  }

  @Override
  public S apply(S state, Payload event) {
    var entry = find(handlers.events(), "Event", PayloadCodec.nameOf(event));
    return Objects.requireNonNull(
        entry.handler().apply(state, codec.decode(event, entry.type(), true)),
        "an event handler returned null");
  }

  @Override
  public Payload query(S state, Payload query) {
    var entry = find(handlers.queries(), "Query", PayloadCodec.nameOf(query));
    Object answer = entry.handler().apply(state, codec.decode(query, entry.type(), false));
    return codec.encodeValue(answer, entry.reply());
  }

  /**
   * A state without {@code equals}, or with arrays, can be compared only by its bytes. That would
   * not notice a collection whose elements have come back as maps.
   */
  @Override
  public Payload snapshot(S state) {
    Payload snapshot = codec.encodeValue(state, ANY);
    S read = restore(snapshot);
    boolean isGeneric = state.getClass().getTypeParameters().length > 0;
    boolean isJson = PayloadCodec.nameOf(snapshot).equals(snapshot.type());
    if (!state.equals(read)
        && (isGeneric && isJson || !codec.encodeValue(read, ANY).equals(snapshot))) {
      throw new IllegalArgumentException(
          "the state changes when it is serialized and read again; wrap %s in a record that declares the types of its parts"
              .formatted(state.getClass().getName()));
    }
    return snapshot;
  }

  @Override
  @SuppressWarnings("unchecked")
  public S restore(Payload snapshot) {
    return (S) codec.decodeValue(snapshot, ANY);
  }

  @Override
  public boolean matches(S state, Payload snapshot) {
    return codec.encodeValue(state, ANY).equals(snapshot) || state.equals(restore(snapshot));
  }
}
