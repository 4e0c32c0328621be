package io.tidemark.machines.internal.reflect;

/**
 * Limits the steps of one {@link StateChangeHash}. Without a limit, an event that only moves a
 * large collection to another field would cost time in proportion to that collection.
 */
final class WorkBudget {
  /** Ends the search. It is always caught, so it needs no stack trace. */
  static final class ExceededException extends RuntimeException {
    ExceededException() {
      super(null, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
    }
  }

  private int remaining;

  WorkBudget(int steps) {
    remaining = steps;
  }

  void spend() {
    spend(1);
  }

  void spend(int steps) {
    remaining -= steps;
    if (remaining < 0) {
      throw new ExceededException();
    }
  }
}
