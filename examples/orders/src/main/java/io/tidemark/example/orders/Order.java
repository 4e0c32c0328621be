package io.tidemark.example.orders;

/** An order, which is written to the orders topic as JSON with the customer as its key. */
public record Order(String customer, long cents) {}
