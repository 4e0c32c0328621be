package io.tidemark.machine;

import akka.annotation.ApiMayChange;
import io.tidemark.internal.controller.topic.NewPartitions;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machine.internal.CodecContext;
import io.tidemark.machine.internal.MachineTypeAccess;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineSettings;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A type of replicated state machine: an empty state, and handlers for commands, queries and
 * events. Immutable: each method returns a new type.
 *
 * <pre>{@code
 * MachineType.<Added, Long>of("counter", 0L)
 *     .onCommand(Add.class, (sum, add, effect) ->
 *         effect.persist(new Added(add.n())).thenReply(after -> after))
 *     .onQuery(Get.class, (sum, get) -> sum)
 *     .onEvent(Added.class, (sum, added) -> sum + added.n());
 * }</pre>
 *
 * <p>States must be immutable, and event handlers deterministic. A machine whose state equals the
 * empty state takes no space.
 *
 * <p>A class with a binding in Akka's serialization uses that serializer. All others are stored as
 * JSON. A value comes back as it was, or is refused. Code refuses data that it does not fully
 * understand, so declare each change of a class {@link #withSchemaChange with a migration}. A
 * handler for a sealed interface gets all of its classes.
 *
 * @param <E> type of the events
 * @param <S> type of the state
 */
public final class MachineType<E, S> extends ReceiverType<S> {
  private static final int MAX_NAME_LENGTH = 200;

  static {
    MachineTypeAccess.setReader(
        (type, calls, codec) -> ((MachineType<?, ?>) type).start((ExternalCalls) calls, codec));
  }

  /** The settings of the type's topic. */
  record Storage(int partitions, Duration eventRetention) {}

  private final String name;
  private final S empty;
  private final HandlerRegistry<E, S> handlers;
  private final MachineSettings settings;
  private final Storage storage;

  private MachineType(
      String name,
      S empty,
      HandlerRegistry<E, S> handlers,
      MachineSettings settings,
      Storage storage) {
    this.name = name;
    this.empty = empty;
    this.handlers = handlers;
    this.settings = settings;
    this.storage = storage;
  }

  /**
   * Creates a type without handlers.
   *
   * @param name 1 to 200 of a-z, A-Z, 0-9, '.', '_' and '-'
   * @param empty the state of each machine before its first event
   * @param <E> type of the events
   * @param <S> type of the state
   */
  public static <E, S> MachineType<E, S> of(String name, S empty) {
    if (TopicName.problemOf(name) != null || name.length() > MAX_NAME_LENGTH) {
      throw new IllegalArgumentException(
          "invalid machine type '%s'; allowed: 1 to %s of a-z, A-Z, 0-9, '.', '_', '-'"
              .formatted(name, MAX_NAME_LENGTH));
    }
    return new MachineType<>(
        name,
        Objects.requireNonNull(empty, "empty"),
        HandlerRegistry.none(),
        MachineSettings.DEFAULT,
        new Storage(3, Duration.ZERO));
  }

  /**
   * Adds the handler of a command.
   *
   * @param <R> type of the reply
   * @param <C> type of the command
   */
  public <R, C extends Command<? super S, R>> MachineType<E, S> onCommand(
      Class<C> type, CommandHandler<E, S, C, R> handler) {
    return with(handlers.onCommand(type, handler));
  }

  /**
   * Adds the handler for the results of a class of {@linkplain Effect.Builder#send messages} or
   * {@linkplain Effect.Builder#call calls}. A request that was sent without such a handler has no
   * result. Keep the handler while requests are pending; otherwise they are parked.
   *
   * @param <R> type of the result
   * @param <C> type of the command or the call
   */
  @ApiMayChange
  public <R, C extends Request<R>> MachineType<E, S> onResult(
      Class<C> type, ResultHandler<E, S, C, R> handler) {
    return with(handlers.onResult(type, handler));
  }

  /**
   * Adds the handler of a query. It runs on any replica, with a committed state.
   *
   * @param <R> type of the answer
   * @param <Q> type of the query
   */
  public <R, Q extends Query<? super S, R>> MachineType<E, S> onQuery(
      Class<Q> type, BiFunction<S, Q, R> handler) {
    return with(handlers.onQuery(type, handler));
  }

  /**
   * Adds the handler of an event, which returns the next state. It runs on each replica, and must
   * give the same result everywhere: no clock, no randomness, no I/O.
   *
   * @param <T> type of the event
   */
  public <T extends E> MachineType<E, S> onEvent(Class<T> type, BiFunction<S, T, S> handler) {
    return with(handlers.onEvent(type, handler));
  }

  /**
   * Declares a list of the machines whose state meets a condition; see {@link
   * MachineSet#list(String, String, String)}. An entry commits with its machine's events. A machine
   * with the empty state is in no list. Each replica keeps the listed IDs in its heap.
   *
   * <p>Raise the {@link #withVersion version} when you add a list or change its condition. The
   * leaders fill a new list in the background when all replicas have that version. After each
   * change of the version, they check all entries, and readers wait. Code without the list removes
   * it.
   *
   * @param list its name, of 1 to 1,000 characters
   * @param condition may use only the state: no clock, no I/O. If it throws, the command fails
   */
  @ApiMayChange
  public MachineType<E, S> withList(String list, Predicate<? super S> condition) {
    return with(handlers.withList(MachineCall.checked("name of a list", list), condition));
  }

  /**
   * Spreads the machines over this many partitions; 3 by default. Each has one leader and one
   * thread. The number, at most 1,000, is fixed when the type first starts in a cluster. With
   * another number, {@link Machines#init} fails. If the node has not joined its cluster yet, its
   * calls fail instead.
   */
  public MachineType<E, S> withPartitions(int partitions) {
    requireAtLeast(1, partitions, "partitions");
    if (partitions > NewPartitions.MAX_PARTITIONS) {
      throw new IllegalArgumentException(
          "machine type '%s': partitions = %s; allowed: up to %s"
              .formatted(name, partitions, NewPartitions.MAX_PARTITIONS));
    }
    return with(new Storage(partitions, storage.eventRetention()));
  }

  /**
   * Keeps events in the type's topic for at least this time, for its readers. By default, a
   * snapshot may replace them at once. A longer time applies when the first node starts with it. A
   * shorter one needs a higher {@link #withVersion version}, and applies when all nodes have
   * started with it. So a roll-back deletes nothing.
   */
  public MachineType<E, S> withEventRetention(Duration retention) {
    requireAtLeast(0, retention.toMillis(), "event retention in ms");
    return with(new Storage(storage.partitions(), retention));
  }

  /**
   * Keeps at most this many machines of each partition in the heap. By default, only {@code
   * tidemark.memory} limits them. Idle ones leave it, and are read from the log at their next call.
   */
  public MachineType<E, S> withMaxInMemory(int machines) {
    requireAtLeast(1, machines, "machines in memory");
    return with(settings.withMaxInMemory(machines));
  }

  /**
   * Keeps the replies of idempotency keys for this time; a day by default. The time does not count
   * while all replicas are down. It changes as {@link #withEventRetention} does.
   */
  public MachineType<E, S> withIdempotencyRetention(Duration retention) {
    requireAtLeast(1, retention.toMillis(), "idempotency retention in ms");
    return with(settings.withIdempotencyMs(retention.toMillis()));
  }

  /**
   * Sets the version of this code; 1 by default. Raise it when you add an event, and see {@link
   * Effects#version}.
   */
  public MachineType<E, S> withVersion(int version) {
    requireAtLeast(handlers.changes().version(), version, "version");
    return with(settings.withVersion(version));
  }

  /**
   * Declares changes of the classes or of the empty state, and raises the {@link #withVersion
   * version} to the migration's. Declare the oldest migration first.
   */
  public MachineType<E, S> withSchemaChange(SchemaChange change) {
    return with(handlers.with(change)).withVersion(Math.max(settings.version(), change.version));
  }

  private void requireAtLeast(long least, long value, String what) {
    if (value < least) {
      throw new IllegalArgumentException(
          "machine type '%s': %s = %s; allowed: from %s".formatted(name, what, value, least));
    }
  }

  /** The name that was given to {@link #of}. */
  @Override
  public String name() {
    return name;
  }

  /** The topic with the events of this type. ACLs name it: WRITE for commands, READ for queries. */
  public String topic() {
    return TopicName.MACHINES + name;
  }

  Storage storage() {
    return storage;
  }

  @Override
  MachineTypeAdapter<E, S> logic(CodecContext codec) {
    return logic(null, codec);
  }

  MachineTypeAdapter<E, S> logic(@Nullable ExternalCalls calls, CodecContext codec) {
    return new MachineTypeAdapter<>(name, empty, handlers, settings, calls, codec);
  }

  private MachineTypeAdapter<E, S> start(@Nullable ExternalCalls calls, CodecContext codec) {
    MachineTypeAdapter<E, S> logic = logic(calls, codec);
    codec.started().put(name, logic);
    return logic;
  }

  private MachineType<E, S> with(HandlerRegistry<E, S> others) {
    return new MachineType<>(name, empty, others, settings, storage);
  }

  private MachineType<E, S> with(MachineSettings others) {
    return new MachineType<>(name, empty, handlers, others, storage);
  }

  private MachineType<E, S> with(Storage other) {
    return new MachineType<>(name, empty, handlers, settings, other);
  }
}
