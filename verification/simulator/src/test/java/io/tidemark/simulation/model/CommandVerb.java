package io.tidemark.simulation.model;

/**
 * The kinds of commands and events of a {@link CommandRecordingMachine}. Unless its comment says
 * otherwise, each appends the command's tag to the state.
 *
 * <p>The words are stored in the simulated logs. Changing a word changes the sizes of records, and
 * with them the run that a seed produces.
 */
public enum CommandVerb {
  /** Also returns the state machine's revision in its reply. */
  APPEND("add"),
  /** Is rejected if the state has an odd number of tags. */
  APPEND_OR_REJECT("try"),
  /** Stores a {@link #FIRST_OF_TWO_EVENTS} before its own event. */
  APPEND_TWO_EVENTS("two"),
  /** An event that leads to an intermediate state, which no query may see. */
  FIRST_OF_TWO_EVENTS("half"),
  /** Is sent with an idempotency key. */
  APPEND_ONCE("once"),
  /** Only version 2 of the code can read this command, its event and the resulting state. */
  APPEND_IN_VERSION_2("new"),
  /**
   * Stores an {@link #APPEND_IN_VERSION_2} if that version is active, and is otherwise rejected.
   */
  APPEND_IF_VERSION_2_IS_ACTIVE("guarded"),
  /** Starts a timer that is due after a delay. */
  START_TIMER("start"),
  /** Starts a timer that is due at a time of day. */
  START_WALL_CLOCK_TIMER("at"),
  /** Starts a timer that is due at once, and whose handler throws for a while. */
  START_FAILING_TIMER("faulty"),
  /** The command that a timer runs when it is due. */
  FIRE_TIMER("fire"),
  CANCEL_TIMER("cancel"),
  /** Empties the state, which deletes the state machine. */
  CLEAR("clear"),
  /** Makes the handler throw, and so leaves the state unchanged. */
  THROW("throw");

  private final String prefix;

  CommandVerb(String word) {
    this.prefix = word + " ";
  }

  /** Returns the verb with which the text of a command or event begins. */
  public static CommandVerb of(String text) {
    for (CommandVerb verb : values()) {
      if (verb.isVerbOf(text)) {
        return verb;
      }
    }
    throw new IllegalArgumentException("unknown verb in '" + text + "'");
  }

  public boolean isVerbOf(String text) {
    return text.startsWith(prefix);
  }

  /** Returns the text of a command or event with this verb, such as {@code start A7 t0 500}. */
  public String format(String tag, Object... arguments) {
    StringBuilder text = new StringBuilder(prefix).append(tag);
    for (Object argument : arguments) {
      text.append(' ').append(argument);
    }
    return text.toString();
  }
}
