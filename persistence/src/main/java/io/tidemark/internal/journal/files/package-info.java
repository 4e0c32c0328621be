/**
 * Files and folders on a local disk, and the flushes that make them durable. This package knows no
 * format of a log. Start with {@code DurableFiles}.
 */
package io.tidemark.internal.journal.files;
