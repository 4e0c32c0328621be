package io.tidemark.client.internal;

/**
 * The logger names that the internal classes of producers and consumers share. They are the names
 * of the public {@code Producer} and {@code Consumer} classes, so an application can set log levels
 * without knowing the internal classes.
 */
public final class LoggerNames {
  public static final String CLIENT = "io.tidemark.client.TidemarkClient";
  public static final String PRODUCER = "io.tidemark.client.Producer";
  public static final String CONSUMER = "io.tidemark.client.Consumer";

  private LoggerNames() {}
}
