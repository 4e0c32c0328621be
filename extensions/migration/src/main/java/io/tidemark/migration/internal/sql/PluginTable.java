package io.tidemark.migration.internal.sql;

import io.tidemark.migration.internal.journal.MigrationErrors;
import io.tidemark.migration.internal.journal.ResultCursor;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One table of the JDBC or R2DBC persistence plugin, as a journal migration accesses it.
 *
 * <p>Table and column names are configurable, so this class fills them into SQL templates. In
 * PostgreSQL, it can also <em>close</em> the table by adding a constraint that rejects all inserts
 * and updates, so that a forgotten old node cannot write after the migration.
 *
 * @param columns the SQL column names, by their keys in the JDBC plugin's configuration
 * @param exists false if the table is missing, as in an application without snapshots; it then
 *     reads as empty
 * @param detectsEdits whether the migration can detect that a row was updated in place, which
 *     requires PostgreSQL's row version column {@code xmin}
 */
public record PluginTable(
    SqlDatabase database,
    String name,
    Map<String, String> columns,
    boolean exists,
    boolean detectsEdits) {
  /**
   * The name of the constraint that rejects all writes. It appears in the writer's error message.
   */
  private static final String CLOSED_CONSTRAINT = "closed_by_tidemark_migration";

  private static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\w+)}");

  /** Looks up whether the table exists in the database, and whether it has row versions. */
  static PluginTable find(SqlDatabase database, String name, Map<String, String> columns) {
    boolean exists = database.hasTable(name);
    return new PluginTable(
        database, name, columns, exists, !exists || database.hasRowVersions(name));
  }

  /**
   * Returns an SQL expression that hashes a row's version without reading its payload, given the
   * table's alias in the query.
   */
  String rowVersionHashSql(String alias) {
    return detectsEdits ? "hashtext(" + alias + ".xmin::text)" : "0";
  }

  static String qualifiedName(String schema, String table) {
    return schema.isBlank() ? table : schema + "." + table;
  }

  /** Fills the table and column names into a template's placeholders, such as "{table}". */
  String sql(String template) {
    return PLACEHOLDER
        .matcher(template)
        .replaceAll(
            placeholder ->
                Matcher.quoteReplacement(
                    placeholder.group(1).equals("table")
                        ? name
                        : columns.get(placeholder.group(1))));
  }

  /** Runs a query template on this table. A missing table yields no rows. */
  <T> ResultCursor<T> select(
      String template, SqlDatabase.RowReader<T> reader, Object... parameters) {
    return exists ? database.select(sql(template), reader, parameters) : ResultCursor.empty();
  }

  /**
   * Returns the first column of a query's first row, or 0 if there is no row or the value is null.
   */
  long selectLong(String template, Object... parameters) {
    return select(template, row -> row.getLong(1), parameters).first().orElse(0L);
  }

  /** Builds an update from a template, without running it. Throws if the table does not exist. */
  SqlDatabase.Update prepareUpdate(String template, Object... parameters) {
    if (!exists) {
      throw MigrationErrors.invalidSettings(
          "The target lacks the table %s, or its plugin has no database. Create and configure it",
          name);
    }
    return SqlDatabase.Update.of(sql(template), parameters);
  }

  /** Builds the statement that deletes all rows of an entity. */
  SqlDatabase.Update prepareRemoval(String persistenceId) {
    return prepareUpdate("delete from {table} where {persistenceId} = ?", persistenceId);
  }

  /**
   * Throws if the table has a row that is too large for the heap; see {@link
   * SqlDatabase#checkRowSizes}.
   */
  void checkRowSizes() {
    if (exists) {
      database.checkRowSizes(name);
    }
  }

  void removeEntity(String persistenceId) {
    if (exists) {
      database.update(prepareRemoval(persistenceId));
    }
  }

  /**
   * Returns whether the migration can add the constraint that rejects writes, which requires owning
   * a PostgreSQL table.
   */
  public boolean canClose() {
    return database.isInCatalog(
        "pg_class where oid = to_regclass(?) and relkind in ('r', 'p') and pg_has_role(relowner, 'usage')",
        name);
  }

  public boolean isClosed() {
    return database.isInCatalog(
        "pg_constraint where conrelid = to_regclass(?) and conname = ?", name, CLOSED_CONSTRAINT);
  }

  /**
   * Adds or drops the constraint that rejects inserts and updates. This waits up to a minute for
   * open transactions on the table.
   */
  void setClosed(boolean isClosed) {
    if (isClosed != isClosed()) {
      String close =
          "alter table {table} add constraint " + CLOSED_CONSTRAINT + " check (false) not valid";
      String reopen = "alter table {table} drop constraint " + CLOSED_CONSTRAINT;
      database.update(
          SqlDatabase.Update.of("set local lock_timeout = '60s'"),
          prepareUpdate(isClosed ? close : reopen));
    }
  }
}
