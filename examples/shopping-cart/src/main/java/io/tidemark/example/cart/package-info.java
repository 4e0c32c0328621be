/** Shopping carts without a database. Start with {@code Cart} and {@code Shop}. */
package io.tidemark.example.cart;
