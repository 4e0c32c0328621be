package io.tidemark.client;

/** How a transaction ended. */
public sealed interface TransactionResult {
  /**
   * All records and offsets count. The decision is durable; readers see the records a moment later.
   */
  record Committed() implements TransactionResult {}

  /**
   * No record and no offset counts, so it is safe to do the work again.
   *
   * @param reason the exception of the body, of a record, or a {@link TransactionException}
   */
  record Aborted(Throwable reason) implements TransactionResult {}

  /**
   * The commit got no answer. All of the transaction counts or none of it: read the topic to find
   * out.
   */
  record Unknown(TransactionException reason) implements TransactionResult {}
}
