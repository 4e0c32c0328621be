/**
 * An example: a service on three nodes that takes orders, and shares out their receipts. Start with
 * {@code OrderService}; {@code OrdersExample} runs it, and kills a node.
 */
package io.tidemark.example.orders;
