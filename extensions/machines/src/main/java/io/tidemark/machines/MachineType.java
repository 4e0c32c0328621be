package io.tidemark.machines;

import akka.annotation.ApiMayChange;
import io.tidemark.cluster.internal.hosting.PartitionCount;
import io.tidemark.internal.controller.topic.NewPartitions;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machines.internal.MachineTypeAccess;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.codec.schema.SchemaHistory;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineSettings;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/**
 * Defines a type of replicated state machine by its empty (initial) state and its handlers for
 * commands, queries and events. Instances are immutable, so each {@code on} and {@code with} method
 * returns a new type. Keep the result in a constant, and pass it to {@link
 * Machines#init(MachineType)}.
 *
 * <pre>{@code
 * MachineType.<Added, Long>of("counter", 0L)
 *     .onCommand(Add.class, (sum, add, effect) ->
 *         effect.persist(new Added(add.n())).thenReply(after -> after))
 *     .onQuery(Get.class, (sum, get) -> sum)
 *     .onEvent(Added.class, (sum, added) -> sum + added.n());
 * }</pre>
 *
 * <p>States must be immutable, and event handlers must be deterministic. To delete a state machine,
 * persist an event that returns it to the empty state. Log compaction then removes its records.
 *
 * <p>Handlers must have no side effects, because any handler can run more than once for the same
 * command, query or event: after a failover, and when a safety check tries it on a copy of the
 * state. A command's effect is still applied only once.
 *
 * <p>A handler is registered for a concrete class, or for a sealed interface and thereby all its
 * implementations. Registering a second handler for a class, or a handler for an abstract type that
 * is not sealed, throws an {@link IllegalArgumentException}.
 *
 * <p>A command, query, event, reply or state is stored with an Akka serializer if you have bound
 * its class to one, other than Java serialization. Otherwise it is stored as JSON, including all
 * objects that it contains. Serialization is strict: Tidemark rejects values that would not be read
 * back unchanged, and stored data that the code does not fully understand. Declare every change to
 * a stored class with {@link #withSchemaChange}.
 *
 * @param <E> the type of the events
 * @param <S> the type of the state
 */
@ApiMayChange
public final class MachineType<E, S> {
  /**
   * The number of partitions with which the topic of a state machine type or map is created, unless
   * the application names a number. An existing topic keeps the number that it has.
   */
  public static final int DEFAULT_PARTITIONS = 1;

  /** The number of partitions with which the topic of the built-in type for locks is created. */
  private static final int DEFAULT_LOCK_PARTITIONS = 3;

  private static final int MAX_NAME_LENGTH = 200;

  static {
    MachineTypeAccess.setAccessor(
        (type, bindings) -> ((MachineType<?, ?>) type).createLogic(bindings));
  }

  /** The settings of the type's topic. */
  record Storage(PartitionCount partitions, Duration eventRetention) {}

  private final String name;
  private final S emptyState;
  private final HandlerRegistry<E, S> handlers;
  private final MachineSettings settings;
  private final Storage storage;

  private MachineType(
      String name,
      S emptyState,
      HandlerRegistry<E, S> handlers,
      MachineSettings settings,
      Storage storage) {
    this.name = name;
    this.emptyState = emptyState;
    this.handlers = handlers;
    this.settings = settings;
    this.storage = storage;
  }

  /**
   * Creates a type without handlers.
   *
   * @param name identifies the type in the cluster, with 1 to 200 ASCII letters, digits, dots,
   *     underscores or hyphens
   * @param emptyState the state of every state machine before its first event; not null
   * @param <E> the type of the events
   * @param <S> the type of the state
   * @throws IllegalArgumentException if the name is invalid
   */
  public static <E, S> MachineType<E, S> of(String name, S emptyState) {
    if (TopicName.validationErrorOf(name) != null || name.length() > MAX_NAME_LENGTH) {
      throw new IllegalArgumentException(
          "invalid machine type '%s'; allowed: 1 to %s of a-z, A-Z, 0-9, '.', '_', '-'"
              .formatted(name, MAX_NAME_LENGTH));
    }
    return new MachineType<>(
        name,
        Objects.requireNonNull(emptyState, "empty"),
        HandlerRegistry.none(),
        MachineSettings.DEFAULT,
        new Storage(defaultPartitionsOf(name), Duration.ZERO));
  }

  private static PartitionCount defaultPartitionsOf(String name) {
    boolean isLocks = TopicName.LOCKS.equals(TopicName.MACHINES + name);
    return new PartitionCount.Default(isLocks ? DEFAULT_LOCK_PARTITIONS : DEFAULT_PARTITIONS);
  }

  /**
   * Adds the handler for a class of commands. {@link CommandHandler} describes what a handler may
   * do.
   *
   * @param <R> the type of the reply
   * @param <C> the type of the command
   */
  public <R, C extends Command<? super S, R>> MachineType<E, S> onCommand(
      Class<C> type, CommandHandler<E, S, C, R> handler) {
    return with(handlers.onCommand(type, handler));
  }

  /**
   * Adds the handler for a class of queries. The handler may run on any replica and sees only
   * committed state. If it throws, only that query fails.
   *
   * @param <R> the type of the answer
   * @param <Q> the type of the query
   */
  public <R, Q extends Query<? super S, R>> MachineType<E, S> onQuery(
      Class<Q> type, BiFunction<S, Q, R> handler) {
    return with(handlers.onQuery(type, handler));
  }

  /**
   * Adds the handler for a class of events, which returns the next state and never null. The
   * handler runs on every replica and again during recovery, so it must always give the same
   * result. It must not use a clock, randomness or I/O.
   *
   * @param <T> the type of the event
   */
  public <T extends E> MachineType<E, S> onEvent(Class<T> type, BiFunction<S, T, S> handler) {
    return with(handlers.onEvent(type, handler));
  }

  /**
   * Declares a list of the IDs of all state machines whose state meets a condition, such as open
   * orders. Read it with {@link MachineSet#list(String, String, String)}. A change to the list is
   * committed atomically with the events that cause it. State machines with the empty state are
   * never listed. Every replica keeps the listed IDs on its heap.
   *
   * <p>Raise the {@linkplain #withVersion version} when you add a list or change its condition.
   * Once all replicas run that version, the leaders build the list in the background. They recheck
   * all entries after every version change, and readers wait until they have finished. Deploying a
   * release without the declaration removes the list.
   *
   * @param list the list's name, of 1 to 1,000 characters
   * @param condition must depend only on the state. If it throws, the command fails
   * @throws IllegalArgumentException if the name is invalid or already declared
   */
  public MachineType<E, S> withList(String list, Predicate<? super S> condition) {
    return with(handlers.withList(MachineCall.validateKeyPart("name of a list", list), condition));
  }

  /**
   * Sets the number of partitions over which the state machines are spread. Each partition runs one
   * command at a time on its leader, so this number limits parallelism. One partition is the
   * fastest choice unless the handlers compute for long, because its commands share the fewest
   * appends.
   *
   * <p>The number is fixed when the type first starts in a cluster. If you change it later, {@link
   * Machines#init} throws or, if the node has not yet joined the cluster, its requests fail. A type
   * that does not call this method uses the number that its topic has, and creates a missing topic
   * with {@link #DEFAULT_PARTITIONS}.
   *
   * @param partitions from 1 to 1,000
   * @throws IllegalArgumentException if the number is out of range
   */
  public MachineType<E, S> withPartitions(int partitions) {
    requireAtLeast(1, partitions, "partitions");
    if (partitions > NewPartitions.MAX_PARTITIONS) {
      throw new IllegalArgumentException(
          "machine type '%s': partitions = %s; allowed: up to %s"
              .formatted(name, partitions, NewPartitions.MAX_PARTITIONS));
    }
    return with(new Storage(new PartitionCount.Named(partitions), storage.eventRetention()));
  }

  /**
   * Keeps events in the type's topic for at least the given time, so that consumers can read them.
   * By default, a snapshot may replace events immediately.
   *
   * <p>A longer retention takes effect as soon as one node starts with it. A shorter retention
   * requires a higher {@linkplain #withVersion version} and takes effect once all nodes have
   * started with it, so that a rollback cannot delete events by accident.
   *
   * <p>The retention also delays erasure. A deleted state machine's data leaves the disk within the
   * retention plus six days, or within seven days if that is longer, unless you set the topic's
   * {@code max.compaction.lag.ms}.
   *
   * @throws IllegalArgumentException if the retention is negative
   */
  public MachineType<E, S> withEventRetention(Duration retention) {
    requireAtLeast(0, retention.toMillis(), "event retention in ms");
    return with(new Storage(storage.partitions(), retention));
  }

  /**
   * Limits how many state machines of each partition stay in memory. Idle state machines beyond the
   * limit are passivated, and are loaded from the log at their next request. By default, only the
   * {@code tidemark.memory} settings limit their number.
   *
   * @throws IllegalArgumentException if the number is less than 1
   */
  public MachineType<E, S> withMaxInMemory(int machines) {
    requireAtLeast(1, machines, "state machines in memory");
    return with(settings.withMaxInMemory(machines));
  }

  /**
   * Sets how long idempotency keys and their replies are remembered. The default is one day, and
   * time during which all replicas are down does not count. A change takes effect as described for
   * {@link #withEventRetention}.
   *
   * @throws IllegalArgumentException if the retention is less than 1 ms
   */
  public MachineType<E, S> withIdempotencyRetention(Duration retention) {
    requireAtLeast(1, retention.toMillis(), "idempotency retention in ms");
    return with(settings.withIdempotencyMs(retention.toMillis()));
  }

  /**
   * Sets the version of this type's code, which is 1 by default. Raise it when you add a class of
   * event or a list.
   *
   * <p>A higher version does not allow you to change what an event handler does with stored events,
   * because replaying them would change states that clients have already seen. New behaviour needs
   * a new class of event. See also {@link SchemaChange#allowStateChanges}.
   *
   * <p>Use {@link Effects#version} to find out when all replicas can apply a new class of event.
   *
   * @throws IllegalArgumentException if the version is less than 1, or less than that of a declared
   *     schema change
   */
  public MachineType<E, S> withVersion(int version) {
    requireAtLeast(settings.compatibility().sameClassesSince(), version, "version");
    return with(settings.withVersion(version));
  }

  /**
   * Declares changes to stored classes or to the empty state, and raises the {@linkplain
   * #withVersion version} to at least that of the change.
   *
   * @throws IllegalArgumentException if the changes are not declared from oldest to newest
   */
  public MachineType<E, S> withSchemaChange(SchemaChange change) {
    return with(handlers.withSchemaHistory(handlers.schemaHistory().plus(change.steps)))
        .with(
            settings.withCompatibility(
                settings
                    .compatibility()
                    .afterSchemaChange(
                        change.version,
                        change.keepsHashesReproducible(),
                        change.allowsStateChanges)))
        .withVersion(Math.max(settings.version(), change.version));
  }

  /**
   * Registers a converter for a class that Tidemark cannot store by itself. It applies at any depth
   * in this type's states, events, commands, queries and replies, except inside classes that have
   * their own Akka or Jackson serializer.
   *
   * @throws IllegalArgumentException if the class has a built-in format or another converter, or if
   *     the stored class has a converter itself
   */
  public MachineType<E, S> withConverter(ValueConverter<?, ?> converter) {
    SchemaHistory schema =
        handlers
            .schemaHistory()
            .withConverter(
                converter.type(),
                converter.storedType(),
                converter.toStored(),
                converter.fromStored());
    return with(handlers.withSchemaHistory(schema));
  }

  private void requireAtLeast(long min, long value, String settingName) {
    if (value < min) {
      throw new IllegalArgumentException(
          "machine type '%s': %s = %s; allowed: from %s".formatted(name, settingName, value, min));
    }
  }

  /** Returns the name that was passed to {@link #of}. */
  public String name() {
    return name;
  }

  /**
   * Returns the name of the topic that stores this type's events. If ACLs are enabled, commands
   * require {@code WRITE} permission on this topic, and queries require {@code READ}.
   */
  public String topic() {
    return TopicName.MACHINES + name;
  }

  /** Returns this type as a node runs it if an operator has turned its release check off. */
  MachineType<E, S> withoutReleaseCheck() {
    return with(settings.withCompatibility(settings.compatibility().withoutEnforcement()));
  }

  Storage storage() {
    return storage;
  }

  /**
   * Returns whether both types stem from one definition, and only one of them names a number of
   * partitions. That is the case if an application opens a map both with and without a number.
   */
  boolean differsOnlyInNamingPartitions(MachineType<?, ?> other) {
    return namesPartitions() != other.namesPartitions()
        && emptyState.equals(other.emptyState)
        && handlers.equals(other.handlers)
        && settings.equals(other.settings)
        && storage.eventRetention().equals(other.storage.eventRetention());
  }

  private boolean namesPartitions() {
    return storage.partitions() instanceof PartitionCount.Named;
  }

  /** Creates the adapter through which the runtime runs this type's handlers and codecs. */
  MachineTypeAdapter<E, S> createLogic(AkkaSerializerBindings bindings) {
    return new MachineTypeAdapter<>(name, emptyState, handlers, settings, bindings);
  }

  private MachineType<E, S> with(HandlerRegistry<E, S> updated) {
    return new MachineType<>(name, emptyState, updated, settings, storage);
  }

  private MachineType<E, S> with(MachineSettings updated) {
    return new MachineType<>(name, emptyState, handlers, updated, storage);
  }

  private MachineType<E, S> with(Storage updated) {
    return new MachineType<>(name, emptyState, handlers, settings, updated);
  }
}
