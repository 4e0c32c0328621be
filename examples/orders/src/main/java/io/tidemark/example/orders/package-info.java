/**
 * An order service whose three nodes share their work as a consumer group. Start with {@code
 * OrderService}. {@code OrdersExample} runs it and kills a node.
 */
package io.tidemark.example.orders;
