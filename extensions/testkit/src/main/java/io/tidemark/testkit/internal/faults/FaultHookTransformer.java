package io.tidemark.testkit.internal.faults;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.objectweb.asm.Opcodes.ASM9;
import static org.objectweb.asm.Opcodes.V17;

import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.nio.ByteBuffer;
import java.security.ProtectionDomain;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Handle;
import org.objectweb.asm.MethodVisitor;

/**
 * Rewrites bytecode in the JVM of a node under test, so that selected methods, such as {@code
 * FileChannel.force} (see {@link InterceptedMethod}), call {@link FaultHooks}, which injects faults
 * such as a hanging disk. The system clock is native and cannot be rewritten. To simulate clock
 * jumps, this class instead redirects the calls of {@code System.currentTimeMillis} and {@code
 * Instant.now} in application and library classes.
 */
final class FaultHookTransformer implements ClassFileTransformer {
  private static final int VERSION_POSITION = 6;

  private final Set<String> interceptedClasses = new HashSet<>();
  private final Set<InterceptedMethod> instrumentedMethods = ConcurrentHashMap.newKeySet();

  private FaultHookTransformer() {
    for (InterceptedMethod method : InterceptedMethod.values()) {
      interceptedClasses.add(method.owner());
    }
  }

  /**
   * Instruments all intercepted methods, and redirects the clock calls of classes that are loaded
   * from now on.
   *
   * @throws IllegalStateException if a method cannot be instrumented, because its fault would
   *     otherwise silently have no effect
   */
  static void install(Instrumentation instrumentation)
      throws ClassNotFoundException, UnmodifiableClassException {
    FaultHookTransformer transformer = new FaultHookTransformer();
    Set<Class<?>> classes = new HashSet<>();
    for (String owner : transformer.interceptedClasses) {
      classes.add(
          Class.forName(
              owner.replace('/', '.'), false, FaultHookTransformer.class.getClassLoader()));
    }
    instrumentation.addTransformer(transformer, true);
    instrumentation.retransformClasses(classes.toArray(new Class<?>[0]));
    Set<InterceptedMethod> missing = EnumSet.allOf(InterceptedMethod.class);
    missing.removeAll(transformer.instrumentedMethods);
    if (!missing.isEmpty()) {
      throw new IllegalStateException(
          "cannot intercept %s in Java %s; use Java 25, or adapt the class InterceptedMethod"
              .formatted(missing, Runtime.version()));
    }
  }

  @Override
  public byte @Nullable [] transform(
      @Nullable ClassLoader loader,
      String name,
      @Nullable Class<?> redefinedClass,
      ProtectionDomain domain,
      byte[] bytes) {
    // Classes of the bootstrap loader keep the real clock. They include FaultHooks, which would
    // otherwise call itself.
    boolean mayReadClock = loader != null && mayReadClock(bytes);
    return mayReadClock || interceptedClasses.contains(name)
        ? rewrite(name, bytes, mayReadClock)
        : null;
  }

  /**
   * Searches the raw class file for signs of a clock call, which is much cheaper than parsing every
   * class that a node loads.
   */
  private static boolean mayReadClock(byte[] bytes) {
    String text = new String(bytes, ISO_8859_1);
    return text.contains("currentTimeMillis") || text.contains("()Ljava/time/Instant;");
  }

  private byte[] rewrite(String className, byte[] bytes, boolean shiftsClock) {
    // Lower the class file version during the rewrite. ASM rejects the classes of a newer JDK,
    // although they use the same instructions.
    ByteBuffer downgraded = ByteBuffer.wrap(bytes.clone());
    short version = downgraded.getShort(VERSION_POSITION);
    downgraded.putShort(VERSION_POSITION, (short) Math.min(version, V17));
    ClassReader reader = new ClassReader(downgraded.array());
    ClassWriter writer = new ClassWriter(reader, ClassWriter.COMPUTE_MAXS);
    reader.accept(
        new ClassVisitor(ASM9, writer) {
          @Override
          public MethodVisitor visitMethod(
              int access, String name, String descriptor, String signature, String[] exceptions) {
            MethodVisitor code = super.visitMethod(access, name, descriptor, signature, exceptions);
            for (InterceptedMethod method : InterceptedMethod.values()) {
              if (method.matches(className, name.concat(descriptor))) {
                instrumentedMethods.add(method);
                code = method.instrument(code);
              }
            }
            return shiftsClock ? new ClockCallRedirector(code) : code;
          }
        },
        0);
    return ByteBuffer.wrap(writer.toByteArray()).putShort(VERSION_POSITION, version).array();
  }

  private static final class ClockCallRedirector extends MethodVisitor {
    ClockCallRedirector(MethodVisitor code) {
      super(ASM9, code);
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String descriptor, boolean isInterface) {
      String target =
          isClockMethod(owner, name, descriptor) ? InterceptedMethod.HOOKS_CLASS : owner;
      super.visitMethodInsn(opcode, target, name, descriptor, isInterface);
    }

    /** Redirects method references to the clock, such as {@code System::currentTimeMillis}. */
    @Override
    public void visitInvokeDynamicInsn(
        String name, String descriptor, Handle bootstrap, Object... arguments) {
      for (int i = 0; i < arguments.length; i++) {
        if (arguments[i] instanceof Handle handle
            && isClockMethod(handle.getOwner(), handle.getName(), handle.getDesc())) {
          arguments[i] =
              new Handle(
                  handle.getTag(),
                  InterceptedMethod.HOOKS_CLASS,
                  handle.getName(),
                  handle.getDesc(),
                  false);
        }
      }
      super.visitInvokeDynamicInsn(name, descriptor, bootstrap, arguments);
    }

    private static boolean isClockMethod(String owner, String name, String descriptor) {
      boolean isCurrentTimeMillis =
          owner.equals("java/lang/System") && name.equals("currentTimeMillis");
      boolean isInstantNow =
          owner.equals("java/time/Instant") && name.equals("now") && descriptor.startsWith("()");
      return isCurrentTimeMillis || isInstantNow;
    }
  }
}
