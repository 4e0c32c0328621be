package io.tidemark.internal.cli.console;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Tells what each of the process's standard streams is connected to. {@link System#console} cannot:
 * it reports no terminal as soon as either the input or the output is redirected.
 */
public enum StandardStream {
  INPUT(0),
  OUTPUT(1),
  ERROR(2);

  // The file types in the mode of stat(2), and the events of poll(2).
  private static final int TYPE_MASK = 0xF000;
  private static final int PIPE = 0x1000;
  private static final int CHARACTER_DEVICE = 0x2000;
  private static final int POLLERR = 0x8;
  private static final int POLLHUP = 0x10;

  private final int descriptor;

  StandardStream(int descriptor) {
    this.descriptor = descriptor;
  }

  /** Returns whether this is a terminal, or another character device such as /dev/null. */
  public boolean isTerminal() {
    return fileType() == CHARACTER_DEVICE;
  }

  public boolean isPipe() {
    return fileType() == PIPE;
  }

  /** Returns whether this is a pipe whose reader has exited, without writing to it. */
  public boolean isClosedPipe() {
    if (!isPipe()) {
      return false;
    }
    try (Arena arena = Arena.ofConfined()) {
      // A struct pollfd has an int for the descriptor, and a short each for events and revents.
      MemorySegment request = arena.allocateFrom(ValueLayout.JAVA_INT, descriptor, 0);
      int ready = (int) Poll.FUNCTION.invokeExact(request, 1L, 0);
      return ready > 0 && (request.get(ValueLayout.JAVA_SHORT, 6) & (POLLERR | POLLHUP)) != 0;
    } catch (Throwable e) {
      throw new IllegalStateException("cannot poll the standard " + this, e);
    }
  }

  private int fileType() {
    try {
      return (int) Files.getAttribute(Path.of("/dev/fd/" + descriptor), "unix:mode") & TYPE_MASK;
    } catch (IOException | UnsupportedOperationException e) {
      // A system without /dev/fd, such as Windows.
      return ProgressBar.hasTerminal() ? CHARACTER_DEVICE : 0;
    }
  }

  /** Links the function on first use, because that takes a noticeable part of a short command. */
  private static final class Poll {
    @SuppressWarnings("restricted")
    static final MethodHandle FUNCTION =
        Linker.nativeLinker()
            .downcallHandle(
                Linker.nativeLinker().defaultLookup().findOrThrow("poll"),
                FunctionDescriptor.of(
                    ValueLayout.JAVA_INT,
                    ValueLayout.ADDRESS,
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_INT));
  }
}
