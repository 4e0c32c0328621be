package io.tidemark.formats;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AskPattern;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.RetentionCriteria;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;
import io.tidemark.machines.SchemaChange;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * The state machine type and the persistent actor whose data is in the frozen samples. They stand
 * for a user's unchanged program, so they name no number of partitions. Do not rename or change the
 * records, because the samples contain their names and fields.
 */
final class SampleApplication {
  static final Duration TIMEOUT = Duration.ofSeconds(90);

  /** A text that is too large for one record, so that it is stored in parts. */
  static final String LARGE_TEXT = "large".repeat(300_000);

  record Account(long balance, String note) {}

  record Deposit(long amount) implements Command<Account, Long> {}

  record AppendNote(String text) implements Command<Account, Long> {}

  /** Starts a timer with a delay and a timer with an absolute time, which each deposit interest. */
  record ScheduleInterest() implements Command<Account, Long> {}

  /** Failed in the cluster that wrote the samples, so that its timers are still pending in them. */
  record PayInterest(long amount) implements Command<Account, Long> {}

  record GetAccount() implements Query<Account, Account> {}

  /** Stands in for a note that is too large for a reply. */
  record GetNoteHash() implements Query<Account, Integer> {}

  record Changed(long amount, String note) {}

  static final MachineType<Changed, Account> ACCOUNTS =
      MachineType.<Changed, Account>of("accounts", new Account(0, ""))
          .withSchemaChange(SchemaChange.toVersion(2).addField(Account.class, "note", ""))
          .onCommand(
              Deposit.class,
              (account, deposit, effects) ->
                  effects.persist(new Changed(deposit.amount(), "")).thenReply(Account::balance))
          .onCommand(
              AppendNote.class,
              (account, append, effects) ->
                  effects.persist(new Changed(0, append.text())).thenReply(Account::balance))
          .onCommand(
              ScheduleInterest.class,
              (account, schedule, effects) ->
                  effects
                      .none()
                      .startTimer("delayed", new PayInterest(1), Duration.ofMillis(10))
                      .startTimerAt("dated", new PayInterest(20), Instant.ofEpochSecond(1))
                      .thenReply(Account::balance))
          .onCommand(
              PayInterest.class,
              (account, interest, effects) ->
                  effects.persist(new Changed(interest.amount(), "")).thenReply(Account::balance))
          .onQuery(GetAccount.class, (account, query) -> account)
          .onQuery(GetNoteHash.class, (account, query) -> account.note().hashCode())
          .onEvent(
              Changed.class,
              (account, changed) ->
                  new Account(
                      account.balance() + changed.amount(), account.note() + changed.note()))
          .withList("overdrawn", account -> account.balance() < 0);

  private SampleApplication() {}

  static <T> T result(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
  }

  /**
   * A persistent actor whose state is the concatenation of its events. It saves a snapshot after
   * every third event, and then deletes older events and snapshots. An event that begins with "#"
   * has the tag "marked".
   */
  static final class Diary extends EventSourcedBehavior<Diary.Append, String, String> {
    record Append(String text, ActorRef<String> replyTo) {}

    private final boolean isLocal;

    private Diary(String id, boolean isLocal) {
      super(PersistenceId.of("Diary", id));
      this.isLocal = isLocal;
    }

    /** Recovers a diary from the replicated journal, appends the texts, and returns its state. */
    static String appendReplicated(ActorSystem<?> node, String id, String... texts) {
      return append(node, new Diary(id, /* isLocal= */ false), texts);
    }

    /** Recovers a diary from the node's local journal, appends the texts, and returns its state. */
    static String appendLocal(ActorSystem<?> node, String id, String... texts) {
      return append(node, new Diary(id, /* isLocal= */ true), texts);
    }

    private static String append(ActorSystem<?> node, Diary diary, String... texts) {
      ActorRef<Append> actor =
          node.systemActorOf(diary, "diary-" + UUID.randomUUID(), Props.empty());
      String state = "";
      for (String text : texts) {
        state =
            result(
                AskPattern.<Append, String>ask(
                    actor, replyTo -> new Append(text, replyTo), TIMEOUT, node.scheduler()));
      }
      return state;
    }

    @Override
    public String journalPluginId() {
      return isLocal ? "tidemark.journal.each-commit" : "";
    }

    @Override
    public String snapshotPluginId() {
      return isLocal ? "tidemark.snapshot-store" : "";
    }

    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<Append, String, String> commandHandler() {
      return (state, append) ->
          Effect().persist(append.text()).thenReply(append.replyTo(), updated -> updated);
    }

    @Override
    public EventHandler<String, String> eventHandler() {
      return String::concat;
    }

    @Override
    public Set<String> tagsFor(String event) {
      return event.startsWith("#") ? Set.of("marked") : Set.of();
    }

    @Override
    public RetentionCriteria retentionCriteria() {
      return RetentionCriteria.snapshotEvery(3, 1).withDeleteEventsOnSnapshot();
    }
  }
}
