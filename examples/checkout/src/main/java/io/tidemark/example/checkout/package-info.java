/** A checkout saga across three state machine types and a payment API. Start with {@code Order}. */
package io.tidemark.example.checkout;
