/**
 * Reads and writes the tables of the JDBC and R2DBC plugins directly, because Akka's API can
 * neither list all their entities and tags nor write a timestamp. Start at {@code SqlJournal}.
 */
package io.tidemark.migration.internal.sql;
