package io.tidemark.simulation.model;

/**
 * What the simulator's state machines throw when a handler is meant to fail.
 *
 * <p>The log stores the stack trace of a failed command in its reply. A real trace would make the
 * sizes of records, and with them the course of a seed, depend on class names and line numbers, so
 * this exception always has the same frame.
 */
public final class PlantedHandlerException extends IllegalStateException {
  public PlantedHandlerException(String message) {
    super(message);
    setStackTrace(new StackTraceElement[] {new StackTraceElement("Handler", "run", null, 1)});
  }

  @Override
  public String toString() {
    return "PlantedHandlerException: " + getMessage();
  }
}
