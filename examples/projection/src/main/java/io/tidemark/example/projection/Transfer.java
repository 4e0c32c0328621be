package io.tidemark.example.projection;

/**
 * A deposit, or a withdrawal if the amount is negative. It is written to the topic as JSON, with
 * the account as its key.
 */
public record Transfer(String account, long cents) {}
