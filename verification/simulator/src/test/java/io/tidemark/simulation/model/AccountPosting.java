package io.tidemark.simulation.model;

import io.tidemark.machines.internal.core.model.Payload;

/**
 * One operation on one of the simulator's bank accounts ({@code AccountMachine}), such as a
 * deposit. The same value serves as command and as stored event, so that the log shows exactly what
 * has run.
 *
 * @param tag the unique ID of the client command that led to this operation, beginning with the
 *     client's name
 * @param timerKey the key of the timer that this operation starts, cancels or comes from
 * @param delayMs the delay of the timer that this operation starts
 * @param bug a failure to inject into the handler of that timer
 */
public record AccountPosting(
    Verb verb, String tag, String account, String timerKey, long delayMs, Bug bug) {
  /** The kind of operation, with the amount that it adds to the balance. */
  public enum Verb {
    DEPOSIT(1),
    WITHDRAW(-1),
    /** Starts a timer that pays interest, and replaces any timer with the same key. */
    SCHEDULE(0),
    /** The command of that timer. */
    INTEREST(1),
    /** Cancels that timer. */
    CANCEL(0);

    public final int amount;

    Verb(int amount) {
      this.amount = amount;
    }
  }

  /**
   * An injected application bug: the handler of a timer's command throws until {@code untilMs}, and
   * releases older than {@code version} cannot deserialize that command.
   */
  public record Bug(long untilMs, int version) {
    public static final Bug NONE = new Bug(0, 1);
  }

  /** Decodes a command or an event. */
  public static AccountPosting of(Payload payload) {
    String[] words = CommandRecordingMachine.text(payload).split(" ");
    Bug bug = new Bug(Long.parseLong(words[5]), Integer.parseInt(words[6]));
    return new AccountPosting(
        Verb.valueOf(words[0]), words[1], words[2], words[3], Long.parseLong(words[4]), bug);
  }

  public Payload payload() {
    String text = this + " " + delayMs + " " + bug.untilMs + " " + bug.version;
    return new Payload(verb.name(), CommandRecordingMachine.payload(text).bytes());
  }

  /** Returns the command of the timer that this operation starts. */
  public AccountPosting interest() {
    return new AccountPosting(Verb.INTEREST, tag, account, timerKey, delayMs, bug);
  }

  @Override
  public String toString() {
    return verb + " " + tag + " " + account + " " + timerKey;
  }
}
