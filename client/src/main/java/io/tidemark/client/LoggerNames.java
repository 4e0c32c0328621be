package io.tidemark.client;

/** The parts of a producer or a consumer log under the name of the class that applications know. */
final class LoggerNames {
  static final String PRODUCER = LoggerNames.class.getPackageName() + ".Producer";
  static final String CONSUMER = LoggerNames.class.getPackageName() + ".Consumer";

  private LoggerNames() {}
}
