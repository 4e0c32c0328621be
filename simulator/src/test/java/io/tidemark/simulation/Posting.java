package io.tidemark.simulation;

import io.tidemark.machine.core.Payload;
import io.tidemark.machine.core.Result;

/**
 * A command of an {@link AccountMachine}, and also the event that it causes.
 *
 * @param tag of the client's command that has led to it; it begins with the client's name
 * @param other the other account, or the key of a call
 * @param deadlineMs of a charge; 0 for none
 */
record Posting(Verb verb, String tag, String account, String other, long deadlineMs, Bug bug) {
  enum Verb {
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
    /** Calls the outside, and starts the deadline. */
    CHARGE(0, 0),
    CHARGED(0, 0),
    /** The deadline: replaces the charge by a call without a result. */
    ANNUL(0, 0),
    CANCEL(0, 0);

    final int amount;
    final int messages;

    Verb(int amount, int messages) {
      this.amount = amount;
      this.messages = messages;
    }

    boolean isMessage() {
      return carriesMoney() || this == RECEIPT;
    }

    boolean carriesMoney() {
      return this == GIFT || this == CREDIT || this == LOAN;
    }
  }

  /** The handler of this verb throws until that time. Code below the version cannot read it. */
  record Bug(Verb verb, long untilMs, int version) {
    static final Bug NONE = new Bug(Verb.GIFT, 0, 1);
  }

  /** The reply in a result says what follows at the sender. */
  static Posting of(Payload payload) {
    String[] it =
        TagMachine.text(Result.isOne(payload) ? Result.of(payload).reply() : payload).split(" ");
    Bug bug = new Bug(Verb.valueOf(it[5]), Long.parseLong(it[6]), Integer.parseInt(it[7]));
    return new Posting(Verb.valueOf(it[0]), it[1], it[2], it[3], Long.parseLong(it[4]), bug);
  }

  Payload payload() {
    String all = this + " " + deadlineMs + " " + bug.verb + " " + bug.untilMs + " " + bug.version;
    return new Payload(verb.name(), TagMachine.payload(all).bytes());
  }

  Posting then(Verb next) {
    return new Posting(next, tag, account, other, deadlineMs, bug);
  }

  Posting atOther(Verb next) {
    return new Posting(next, tag, other, account, deadlineMs, bug);
  }

  /** Its two machines, or its machine and the key of its call. */
  String pair() {
    return account + " " + other;
  }

  @Override
  public String toString() {
    return verb + " " + tag + " " + pair();
  }
}
