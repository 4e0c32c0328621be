/**
 * Runs a journal migration in rounds. Each round copies the stored bytes of the entities that have
 * changed, and verifies them by a recovery through both journals' plugins. The methods block. Start
 * at {@code MigrationRunner}.
 */
package io.tidemark.migration.internal;
