/**
 * The plugins for Akka Persistence, and {@link io.tidemark.journal.Storage}, which connects them to
 * the ActorSystem's storage directory. The packages below do not depend on Akka. Read them in this
 * order:
 *
 * <ol>
 *   <li>{@code segment}: the files of a log and their entries
 *   <li>{@code log}: one persistence id's log
 *   <li>{@code commit}: group commit for writes of many logs
 *   <li>{@code directory}, {@code snapshot}, {@code files}: the storage directory, its snapshots,
 *       and file access
 *   <li>{@code check}: detection of damage
 * </ol>
 *
 * <p>{@code docs/internals/storage-format.md} describes the file formats.
 */
package io.tidemark.journal;
