package io.tidemark.simulation.model;

import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.ResultCommand;

/**
 * One operation on the simulator's bank accounts ({@code AccountMachine}), such as a payment or its
 * receipt. The same value serves as command, message and stored event, so that the checkers can
 * follow a transfer through the logs of several accounts.
 *
 * @param tag the unique ID of the client command that led to this operation, beginning with the
 *     client's name
 * @param other the other account, or the key of an external call
 * @param deadlineMs the time after which a charge is annulled; 0 for never
 * @param bug a handler failure to inject during this transfer
 */
public record AccountPosting(
    Verb verb, String tag, String account, String other, long deadlineMs, Bug bug) {
  public enum Verb {
    /** Sends a gift. */
    GIVE(-1, 1),
    /** Sends a credit. */
    PAY(-1, 1),
    /** Sends a loan. */
    LEND(-1, 1),
    GIFT(1, 0),
    /** Its result is a receipt. */
    CREDIT(1, 1),
    /** Returns as a gift, and has a receipt, too. */
    LOAN(0, 2),
    RECEIPT(0, 0),
    /** The failure of a credit or a loan that the operator has discarded. */
    BOUNCED(0, 0),
    /** The failure that replaces a discarded receipt. */
    UNCONFIRMED(0, 0),
    /** Calls the external payment service, and starts a timer for the deadline. */
    CHARGE(0, 0),
    CHARGED(0, 0),
    /** The failure of a charge. */
    DECLINED(0, 0),
    /**
     * Runs at the deadline, and replaces the charge with an external call that has no result
     * handler.
     */
    ANNUL(0, 0),
    CANCEL(0, 0);

    public final int amount;
    public final int messages;

    Verb(int amount, int messages) {
      this.amount = amount;
      this.messages = messages;
    }

    public boolean isMessage() {
      return carriesMoney() || this == RECEIPT || this == BOUNCED;
    }

    public boolean carriesMoney() {
      return this == GIFT || this == CREDIT || this == LOAN;
    }
  }

  /**
   * An injected application bug: the handler for {@code verb} throws until {@code untilMs}, and
   * releases older than {@code version} cannot deserialize that command.
   */
  public record Bug(Verb verb, long untilMs, int version) {
    public static final Bug NONE = new Bug(Verb.GIFT, 0, 1);
  }

  /**
   * Decodes a command. The result of a message or external call becomes the operation that it
   * triggers at the sender.
   */
  public static AccountPosting of(Payload payload) {
    if (ResultCommand.isResultCommand(payload) && ResultCommand.decode(payload).isFailure()) {
      return ofFailure(ResultCommand.decode(payload));
    }
    String[] it =
        CommandRecordingMachine.text(
                ResultCommand.isResultCommand(payload)
                    ? ResultCommand.decode(payload).reply()
                    : payload)
            .split(" ");
    Bug bug = new Bug(Verb.valueOf(it[5]), Long.parseLong(it[6]), Integer.parseInt(it[7]));
    return new AccountPosting(Verb.valueOf(it[0]), it[1], it[2], it[3], Long.parseLong(it[4]), bug);
  }

  private static AccountPosting ofFailure(ResultCommand result) {
    AccountPosting request = of(result.request());
    if (!request.verb().isMessage()) {
      return request.then(Verb.DECLINED);
    }
    return request.atOther(
        result.failure().message().contains("result") ? Verb.UNCONFIRMED : Verb.BOUNCED);
  }

  /**
   * Returns whether this charge's external call has no key. Such a charge has its own tag in place
   * of the key.
   */
  public boolean isKeyless() {
    return other.equals(tag);
  }

  public Payload payload() {
    String all = this + " " + deadlineMs + " " + bug.verb + " " + bug.untilMs + " " + bug.version;
    return new Payload(verb.name(), CommandRecordingMachine.payload(all).bytes());
  }

  /** Returns the operation with this verb that follows on the same account. */
  public AccountPosting then(Verb next) {
    return new AccountPosting(next, tag, account, other, deadlineMs, bug);
  }

  /** Returns the operation with this verb that follows on the other account. */
  public AccountPosting atOther(Verb next) {
    return new AccountPosting(next, tag, other, account, deadlineMs, bug);
  }

  /**
   * Returns a text that identifies the two accounts, or the account and the key of its external
   * call.
   */
  public String pair() {
    return account + " " + other;
  }

  @Override
  public String toString() {
    return verb + " " + tag + " " + pair();
  }
}
