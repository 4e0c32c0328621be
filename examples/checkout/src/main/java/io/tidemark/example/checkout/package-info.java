/** An example: a checkout of three types of machines. Start with {@code Order}. */
package io.tidemark.example.checkout;
