package io.tidemark.client;

/** The outcome of {@link Producer#transact}. */
public sealed interface TransactionResult {
  /**
   * All records and offsets were committed. The decision is durable, and {@code READ_COMMITTED}
   * consumers see the records shortly afterwards.
   */
  record Committed() implements TransactionResult {}

  /**
   * None of the records and offsets were committed, so it is safe to repeat the work.
   *
   * @param reason the exception from the transaction's body or from a record, or a {@link
   *     TransactionException}
   */
  record Aborted(Throwable reason) implements TransactionResult {}

  /**
   * The commit got no response. The transaction takes effect either completely or not at all, and
   * only reading the topic can tell which.
   *
   * @param reason why the outcome is unknown
   */
  record Unknown(TransactionException reason) implements TransactionResult {}
}
