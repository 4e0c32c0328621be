package io.tidemark.testkit.internal.faults;

import static org.objectweb.asm.Opcodes.ALOAD;
import static org.objectweb.asm.Opcodes.ASM9;
import static org.objectweb.asm.Opcodes.ASTORE;
import static org.objectweb.asm.Opcodes.INVOKESTATIC;
import static org.objectweb.asm.Opcodes.INVOKEVIRTUAL;
import static org.objectweb.asm.Opcodes.LLOAD;
import static org.objectweb.asm.Opcodes.LRETURN;

import org.objectweb.asm.MethodVisitor;

/**
 * Lists the methods of the JDK, Akka and Tidemark that {@link FaultHookTransformer} instruments in
 * a node under test, such as {@code FileChannel.force}. Each constant emits the bytecode that calls
 * the matching method of {@link FaultHooks}, which injects a fault or records the call.
 */
enum InterceptedMethod {
  FLUSH("sun/nio/ch/FileChannelImpl", "force(") {
    @Override
    void emitAtEntry(MethodVisitor code) {
      emitHookCall(code, "beforeFlush", "()V");
    }
  },

  WRITE_AT("sun/nio/ch/FileChannelImpl", "write(Ljava/nio/ByteBuffer;J)") {
    @Override
    void emitAtEntry(MethodVisitor code) {
      code.visitVarInsn(ALOAD, 0);
      code.visitVarInsn(ALOAD, 1);
      code.visitVarInsn(LLOAD, 2);
      emitHookCall(code, "beforeWrite", "(Ljava/nio/channels/FileChannel;Ljava/nio/ByteBuffer;J)V");
    }
  },

  WRITE("sun/nio/ch/FileChannelImpl", "write(Ljava/nio/ByteBuffer;)") {
    @Override
    void emitAtEntry(MethodVisitor code) {
      code.visitVarInsn(ALOAD, 0);
      emitHookCall(code, "beforeWrite", "(Ljava/nio/channels/FileChannel;)V");
    }
  },

  WRITE_MANY("sun/nio/ch/FileChannelImpl", "write([") {
    @Override
    void emitAtEntry(MethodVisitor code) {
      WRITE.emitAtEntry(code);
    }
  },

  USABLE_SPACE("sun/nio/fs/UnixFileStore", "getUsableSpace(") {
    @Override
    void emitBeforeLongReturn(MethodVisitor code) {
      emitHookCall(code, "usableSpace", "(J)J");
    }
  },

  LOOK_UP("java/net/InetAddress", "getAddressesFromNameService(") {
    @Override
    void emitAtEntry(MethodVisitor code) {
      emitHookCall(code, "beforeLookUp", "()V");
    }
  },

  TASK("java/util/concurrent/ForkJoinTask", "doExec(") {
    @Override
    void emitAtEntry(MethodVisitor code) {
      emitHookCall(code, "beforeTask", "()V");
    }
  },

  CONNECT("sun/nio/ch/SocketChannelImpl", "connect(Ljava/net/SocketAddress;)") {
    @Override
    void emitAtEntry(MethodVisitor code) {
      code.visitVarInsn(ALOAD, 1);
      emitHookCall(code, "beforeConnect", "(Ljava/net/SocketAddress;)Ljava/net/SocketAddress;");
      code.visitVarInsn(ASTORE, 1);
    }
  },

  NODE("io/tidemark/cluster/Tidemark", "<init>(") {
    @Override
    void emitAtEntry(MethodVisitor code) {
      code.visitVarInsn(ALOAD, 1);
      emitHookCall(code, "setNode", "(Ljava/lang/Object;)V");
    }
  },

  FRAME("io/tidemark/internal/channel/socket/SocketWriteQueue", "addIgnoringLimit(") {
    @Override
    void emitAtEntry(MethodVisitor code) {
      emitHookCall(code, "beforeFrame", "()V");
    }
  },
  MESSAGE("akka.actor.ActorCell".replace('.', '/'), "invoke(") {
    @Override
    void emitAtEntry(MethodVisitor code) {
      String envelope = "akka.dispatch.Envelope".replace('.', '/');
      code.visitVarInsn(ALOAD, 1);
      code.visitMethodInsn(INVOKEVIRTUAL, envelope, "message", "()Ljava/lang/Object;", false);
      emitHookCall(code, "beforeMessage", "(Ljava/lang/Object;)V");
    }
  };

  static final String HOOKS_CLASS = "io/tidemark/testkit/internal/faults/FaultHooks";

  private final String owner;
  private final String signaturePrefix;

  /**
   * Identifies a method by its class and the beginning of its signature.
   *
   * @param signaturePrefix the method's name, followed by a prefix of its JVM descriptor
   */
  InterceptedMethod(String owner, String signaturePrefix) {
    this.owner = owner;
    this.signaturePrefix = signaturePrefix;
  }

  /**
   * Returns the JVM's internal name of the method's class, such as {@code java/net/InetAddress}.
   */
  String owner() {
    return owner;
  }

  boolean matches(String className, String nameAndDescriptor) {
    return owner.equals(className) && nameAndDescriptor.startsWith(signaturePrefix);
  }

  /** Returns a visitor that copies the method's bytecode, and inserts the call of the hook. */
  MethodVisitor instrument(MethodVisitor original) {
    return new MethodVisitor(ASM9, original) {
      @Override
      public void visitCode() {
        super.visitCode();
        emitAtEntry(original);
      }

      @Override
      public void visitInsn(int opcode) {
        if (opcode == LRETURN) {
          emitBeforeLongReturn(original);
        }
        super.visitInsn(opcode);
      }
    };
  }

  /** Emits the instructions that run before the method's own code. */
  void emitAtEntry(MethodVisitor code) {}

  /**
   * Emits the instructions that run before the method returns a {@code long}, which they may
   * replace.
   */
  void emitBeforeLongReturn(MethodVisitor code) {}

  private static void emitHookCall(MethodVisitor code, String hook, String descriptor) {
    code.visitMethodInsn(INVOKESTATIC, HOOKS_CLASS, hook, descriptor, false);
  }
}
