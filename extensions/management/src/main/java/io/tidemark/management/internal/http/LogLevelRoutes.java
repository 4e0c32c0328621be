package io.tidemark.management.internal.http;

import akka.http.javadsl.model.StatusCodes;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.protocol.RequiredPermission;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.LoggerFactory;

/**
 * The HTTP endpoints with which an operator reads and changes this node's log levels without a
 * restart. They work only with Logback, because SLF4J has no API for setting levels, and they
 * cannot be used to silence the audit log.
 */
final class LogLevelRoutes {
  private static final List<String> LEVELS =
      List.of("TRACE", "DEBUG", "INFO", "WARN", "ERROR", "OFF", "INHERIT");

  private LogLevelRoutes() {}

  /** Returns the levels by logger name, without the loggers that inherit their level. */
  static Map<String, String> listLevels() {
    requireLogback();
    return Logback.listLevels();
  }

  /** Sets the level of the logger that the request names, and returns the resulting levels. */
  static Map<String, String> setLevel(ApiRequest apiRequest) {
    apiRequest.requirePermission(RequiredPermission.cluster(Operation.ALTER));
    requireLogback();
    if (!LEVELS.contains(apiRequest.parameter("level"))) {
      throw apiRequest.invalidParameter("level", String.join(", ", LEVELS));
    }
    Logback.setLevel(apiRequest);
    return listLevels();
  }

  private static void requireLogback() {
    String backend = LoggerFactory.getILoggerFactory().getClass().getName();
    if (!backend.startsWith("ch.qos.logback.")) {
      throw new HttpException(
          StatusCodes.NOT_IMPLEMENTED,
          "Log levels need Logback, but this process logs with " + backend);
    }
  }

  /** A separate class, so that the outer class can be loaded without Logback on the class path. */
  private static final class Logback {
    private static final LoggerContext CONTEXT = (LoggerContext) LoggerFactory.getILoggerFactory();

    static Map<String, String> listLevels() {
      Map<String, String> levels = new TreeMap<>();
      CONTEXT.getLoggerList().stream()
          .filter(it -> it.getLevel() != null)
          .forEach(it -> levels.put(it.getName(), it.getLevel().toString()));
      return levels;
    }

    /**
     * Sets the level of an existing logger. Unknown names are rejected because Logback never frees
     * a logger, so creating them would leak memory.
     */
    static synchronized void setLevel(ApiRequest apiRequest) {
      var logger = CONTEXT.exists(apiRequest.parameter("logger"));
      Level level = Level.toLevel(apiRequest.parameter("level"), null);
      if (logger == null) {
        throw apiRequest.invalidParameter(
            "logger", "an existing logger, such as io.tidemark or ROOT");
      } else if (level == null && logger.getName().equals("ROOT")) {
        throw apiRequest.invalidParameter("level", "any other, because ROOT has no parent");
      }
      var audit = CONTEXT.getLogger(NodeLoggerNames.AUDIT);
      if (level == null || level.isGreaterOrEqual(Level.WARN)) {
        String name = logger.getName();
        if (name.equals(NodeLoggerNames.AUDIT)) {
          throw apiRequest.invalidParameter(
              "level",
              "INFO, DEBUG or TRACE, because the audit log cannot be disabled at run time");
        }
        // The audit logger would otherwise inherit the new level and fall silent.
        boolean isAncestor = name.equals("ROOT") || NodeLoggerNames.AUDIT.startsWith(name + ".");
        if (isAncestor && audit.getLevel() == null && audit.isInfoEnabled()) {
          audit.setLevel(Level.INFO);
        }
      }
      logger.setLevel(level);
    }
  }
}
