/**
 * File system helpers for the local journal: changes that survive a power loss, a limit on open
 * files, and portable folder names. These classes know nothing about the format of a log. Start
 * with {@code DurableFiles}.
 */
package io.tidemark.internal.storage.files;
