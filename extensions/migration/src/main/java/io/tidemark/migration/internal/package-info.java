/**
 * Runs a journal migration in repeated passes (rounds), so that most data is copied while the
 * application is still running. Each round copies the stored bytes of the entities that have
 * changed, and verifies them by a recovery through both journals' plugins. The classes in this
 * package use blocking calls. Start at {@code MigrationRunner}.
 */
package io.tidemark.migration.internal;
