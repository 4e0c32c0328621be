package io.tidemark.internal.logging;

/**
 * The documented names of a node's loggers.
 *
 * <p>Operators write these names into their logging configuration, where an outdated name is
 * silently ignored. The names are therefore fixed, rather than derived from internal classes that
 * may move or be renamed.
 */
public final class NodeLoggerNames {
  public static final String BROKER = "io.tidemark.broker";
  public static final String REPLICA = "io.tidemark.replica";
  public static final String CONTROLLER = "io.tidemark.controller";
  public static final String COORDINATOR = "io.tidemark.coordinator";
  public static final String BACKUP = "io.tidemark.backup";
  public static final String AUDIT = "io.tidemark.audit";

  private NodeLoggerNames() {}
}
