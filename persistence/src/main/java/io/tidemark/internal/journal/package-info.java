/**
 * The local storage of an actor system: {@code LocalStorage} opens the storage directory and
 * connects the packages below. Read them in this order: {@code segment} (the files of a log),
 * {@code log} (the log of one persistence ID), {@code commit} (group commit), {@code plugin} (the
 * plugins for Akka Persistence), and then {@code check} and {@code repair} (damaged files). {@code
 * docs/internals/storage-format.md} describes the file formats.
 */
package io.tidemark.internal.journal;
