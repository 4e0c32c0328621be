/**
 * Keeps text from outside, such as IDs and exception messages, from forging log lines or
 * controlling a terminal. {@link UntrustedText} defines the escaping. {@link EscapingLogger}
 * applies it to logs, and {@link EscapingPrinter} to the output of the command line. {@link
 * Redaction} keeps the contents of records out of logs.
 */
package io.tidemark.internal.text;
