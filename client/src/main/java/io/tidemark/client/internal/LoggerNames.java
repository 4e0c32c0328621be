package io.tidemark.client.internal;

/** The parts of a producer or a consumer log under the name of the class that applications know. */
public final class LoggerNames {
  public static final String PRODUCER = "io.tidemark.client.Producer";
  public static final String CONSUMER = "io.tidemark.client.Consumer";

  private LoggerNames() {}
}
