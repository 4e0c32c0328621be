package io.tidemark.internal.protocol;

/**
 * The state of a transactional ID's latest transaction at the transaction coordinator, as in Kafka.
 */
public enum TransactionState {
  EMPTY,
  ONGOING,
  PREPARE_COMMIT,
  PREPARE_ABORT,
  COMPLETE_COMMIT,
  COMPLETE_ABORT;

  /** Returns whether the result is decided, and its markers are being written. */
  public boolean isPrepared() {
    return this == PREPARE_COMMIT || this == PREPARE_ABORT;
  }

  /** Returns whether no transaction is open or waiting for its markers to be written. */
  public boolean isIdle() {
    return this != ONGOING && !isPrepared();
  }

  /**
   * Returns whether the coordinator has decided to commit the last transaction or, if {@code
   * commit} is false, to abort it.
   */
  public boolean isDecided(boolean commit) {
    return commit
        ? this == PREPARE_COMMIT || this == COMPLETE_COMMIT
        : this == PREPARE_ABORT || this == COMPLETE_ABORT;
  }

  /**
   * Returns whether the transition to the next state is legal. A client may abort without an open
   * transaction, because it cannot know which of its writes arrived.
   */
  public boolean canTransitionTo(TransactionState next) {
    return switch (next) {
      case EMPTY -> isIdle();
      case ONGOING, PREPARE_ABORT -> !isPrepared();
      case PREPARE_COMMIT -> this == ONGOING;
      case COMPLETE_COMMIT -> this == PREPARE_COMMIT;
      case COMPLETE_ABORT -> this == PREPARE_ABORT;
    };
  }
}
