package io.tidemark.testkit.internal.simulation;

import com.sun.tools.attach.VirtualMachine;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.ProtectionDomain;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A Java agent that changes the iteration order of {@code Set.of} and {@code Map.of} for one
 * thread. The test kit uses it to detect event handlers that depend on this order, and would
 * therefore make replicas diverge.
 *
 * <p>The JDK derives the order from two constants that it chooses at random when the JVM starts.
 * The agent rewrites the JDK's collections to call {@link #salt} and {@link #reverse} instead.
 * Because the bootstrap class loader must load it, it uses no other Tidemark class and has no
 * nested classes.
 */
public final class IterationOrderAgent implements ClassFileTransformer {
  private static final String IMMUTABLE_COLLECTIONS = "java.util.ImmutableCollections";
  private static final int UTF8 = 1;
  private static final int LONG = 5;
  private static final int DOUBLE = 6;
  private static final int CLASS = 7;
  private static final int FIELD = 9;
  private static final int METHOD = 10;
  private static final int NAME_AND_TYPE = 12;
  private static final int POOL_COUNT_POSITION = 8;
  private static final int ADDED_CONSTANTS = 6;
  private static final byte GETSTATIC = (byte) 0xB2;
  private static final byte INVOKESTATIC = (byte) 0xB8;

  /**
   * The size in bytes of each kind of constant pool entry, indexed by tag (JVMS 4.4). For a UTF-8
   * entry, the string's length must be added.
   */
  private static final int[] CONSTANT_SIZES = {
    0, 3, 0, 5, 5, 9, 9, 3, 3, 5, 5, 5, 5, 0, 0, 4, 3, 5, 5, 3, 3
  };

  private static volatile long originalSalt;
  private static volatile boolean originalReverse;

  /** The thread for which the iteration order is currently changed, or null. */
  private static volatile @Nullable Thread affectedThread;

  /** Which of the four iteration orders that thread sees, from 0 to 3. */
  private static int orderIndex;

  private IterationOrderAgent() {}

  /**
   * Loads the agent into the test's JVM, given its process ID and the agent's jar. This runs in a
   * separate process, because a JVM may not attach to itself.
   */
  public static void main(String[] arguments) throws Exception {
    VirtualMachine target = VirtualMachine.attach(arguments[0]);
    target.loadAgent(arguments[1]);
    target.detach();
  }

  /** Rewrites the JDK's immutable sets and maps. The JVM calls it when the agent is attached. */
  public static void agentmain(String arguments, Instrumentation instrumentation) throws Exception {
    if (IterationOrderAgent.class.getClassLoader() != null) {
      throw new IllegalStateException("the test kit is not on the class path");
    }
    Class<?> owner = Class.forName(IMMUTABLE_COLLECTIONS);
    Module agentModule = IterationOrderAgent.class.getModule();
    instrumentation.redefineModule(
        owner.getModule(),
        Set.of(agentModule),
        Map.of(),
        Map.of("java.util", Set.of(agentModule)),
        Set.of(),
        Map.of());
    originalSalt = (long) readStaticField(owner, "SALT32L");
    originalReverse = (boolean) readStaticField(owner, "REVERSE");
    Class<?>[] collectionClasses =
        Stream.of(owner.getNestMembers())
            .filter(it -> isImmutableSetOrMap(it.getName()))
            .toArray(Class<?>[]::new);
    IterationOrderAgent agent = new IterationOrderAgent();
    instrumentation.addTransformer(agent, true);
    instrumentation.retransformClasses(collectionClasses);
    instrumentation.removeTransformer(agent);
  }

  private static boolean isImmutableSetOrMap(String name) {
    return name.startsWith(IMMUTABLE_COLLECTIONS + "$Set")
        || name.startsWith(IMMUTABLE_COLLECTIONS + "$Map");
  }

  private static Object readStaticField(Class<?> owner, String name)
      throws ReflectiveOperationException {
    Field field = owner.getDeclaredField(name);
    field.setAccessible(true);
    return field.get(null);
  }

  /**
   * Runs the code four times, with iteration starting at the beginning or the middle of each
   * collection's hash table, and going forwards or backwards.
   */
  public static synchronized void inEachOrder(Runnable code) {
    affectedThread = Thread.currentThread();
    try {
      for (orderIndex = 0; orderIndex < 4; orderIndex++) {
        code.run();
      }
    } finally {
      affectedThread = null;
    }
  }

  /**
   * Returns the value that replaces the JDK's {@code SALT32L}, which selects where an iteration
   * starts.
   */
  public static long salt() {
    return Thread.currentThread().equals(affectedThread) ? (orderIndex / 2L) << 31 : originalSalt;
  }

  /**
   * Returns the value that replaces the JDK's {@code REVERSE}, which selects the direction of an
   * iteration.
   */
  public static boolean reverse() {
    return Thread.currentThread().equals(affectedThread) ? orderIndex % 2 == 1 : originalReverse;
  }

  @Override
  public byte @Nullable [] transform(
      @Nullable ClassLoader loader,
      String name,
      @Nullable Class<?> type,
      ProtectionDomain domain,
      byte[] bytes) {
    if (type == null || !isImmutableSetOrMap(type.getName())) {
      return null;
    }
    try {
      byte[] saltRedirected =
          redirectFieldReads(
              bytes, /* field= */ "SALT32L", /* method= */ "salt", /* signature= */ "()J");
      return redirectFieldReads(
          saltRedirected, /* field= */ "REVERSE", /* method= */ "reverse", /* signature= */ "()Z");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Rewrites a class file so that each read of the static field calls a method of this agent
   * instead. Both instructions have the same length and stack effect, so no jump offsets change.
   */
  private static byte[] redirectFieldReads(
      byte[] bytes, String field, String method, String signature) throws IOException {
    byte[] copy = bytes.clone();
    ByteBuffer file = ByteBuffer.wrap(copy);
    int[] constantPositions = findConstantPositions(file);
    int constantCount = constantPositions.length - 1;
    int poolEnd = constantPositions[constantCount];
    for (int position = poolEnd; position + 2 < bytes.length; position++) {
      if (bytes[position] == GETSTATIC
          && field.equals(fieldNameAt(file, constantPositions, file.getChar(position + 1)))) {
        file.put(position, INVOKESTATIC)
            .putChar(position + 1, (char) (constantCount + ADDED_CONSTANTS - 1));
      }
    }
    file.putChar(POOL_COUNT_POSITION, (char) (constantCount + ADDED_CONSTANTS));
    ByteArrayOutputStream result = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(result);
    out.write(copy, 0, poolEnd);
    for (String text :
        new String[] {IterationOrderAgent.class.getName().replace('.', '/'), method, signature}) {
      out.write(UTF8);
      out.writeUTF(text);
    }
    writeConstant(out, CLASS, constantCount);
    writeConstant(out, NAME_AND_TYPE, constantCount + 1, constantCount + 2);
    writeConstant(out, METHOD, constantCount + 3, constantCount + 4);
    out.write(copy, poolEnd, bytes.length - poolEnd);
    return result.toByteArray();
  }

  private static void writeConstant(DataOutputStream out, int tag, int... parts)
      throws IOException {
    out.write(tag);
    for (int part : parts) {
      out.writeShort(part);
    }
  }

  /** Returns the byte position of each constant pool entry, followed by the end of the pool. */
  private static int[] findConstantPositions(ByteBuffer file) {
    int[] constantPositions = new int[file.getChar(POOL_COUNT_POSITION) + 1];
    int index = 1;
    constantPositions[index] = POOL_COUNT_POSITION + 2;
    while (index < constantPositions.length - 1) {
      int position = constantPositions[index];
      int tag = file.get(position);
      // An eight-byte constant occupies two indexes of the pool (JVMS 4.4.5).
      int slots = (tag == LONG || tag == DOUBLE) ? 2 : 1;
      index += slots;
      constantPositions[index] =
          position + CONSTANT_SIZES[tag] + (tag == UTF8 ? file.getChar(position + 1) : 0);
    }
    return constantPositions;
  }

  /**
   * Returns the name of the field to which a constant pool entry refers, or an empty string if the
   * entry is not a field reference.
   */
  private static String fieldNameAt(ByteBuffer file, int[] constantPositions, int index) {
    if (index >= constantPositions.length - 1 || file.get(constantPositions[index]) != FIELD) {
      return "";
    }
    int nameAndType = constantPositions[file.getChar(constantPositions[index] + 3)];
    int name = constantPositions[file.getChar(nameAndType + 1)];
    return StandardCharsets.UTF_8.decode(file.slice(name + 3, file.getChar(name + 1))).toString();
  }
}
