package io.tidemark.internal.channel.socket;

import akka.actor.Address;
import akka.actor.AddressFromURIString;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import io.tidemark.internal.wire.DataMessageCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Replaces actor refs with small numbers on one connection between nodes, which saves sending and
 * resolving a full actor path for every message. Each side sends a path once, and both sides number
 * the paths in the order in which they were sent.
 *
 * <p>Invariant: a path is sent before any message that uses its number.
 */
public final class ActorRefTable implements DataMessageCodec.ActorRefCodec {
  /**
   * After this many refs, a new connection replaces the old one, because most of the refs belong to
   * stopped actors by then.
   */
  public static final int MAX_REFS = 50_000;

  private static final int MAX_PATH_BYTES = 1 << 10;

  private final ActorRefResolver resolver;
  private final List<Address> endpoints;
  private final Consumer<FrameFormat.Frame> frameSender;
  private final Map<ActorRef<?>, Integer> sentRefs = new ConcurrentHashMap<>();
  private final AtomicInteger nextNumber = new AtomicInteger();
  private final List<ActorRef<?>> receivedRefs = new ArrayList<>();

  /**
   * Creates the empty table for a new connection.
   *
   * @param endpoints the two nodes; a connection accepts only refs of their actors
   * @param frameSender sends a frame after all earlier ones; any thread calls it
   */
  public ActorRefTable(
      ActorRefResolver resolver, List<Address> endpoints, Consumer<FrameFormat.Frame> frameSender) {
    this.endpoints = endpoints;
    this.resolver = resolver;
    this.frameSender = frameSender;
  }

  public boolean isFull() {
    return nextNumber.get() >= MAX_REFS;
  }

  @Override
  public void put(ByteBuffer out, ActorRef<?> ref) {
    Integer number = sentRefs.get(ref);
    out.putInt(number != null ? number : announce(ref));
  }

  /**
   * Assigns the next number to an actor ref, sends its path to the peer, and returns the number.
   */
  private synchronized int announce(ActorRef<?> ref) {
    return sentRefs.computeIfAbsent(
        ref,
        newRef -> {
          frameSender.accept(FrameFormat.encodeRef(resolver.toSerializationFormat(newRef)));
          return nextNumber.getAndIncrement();
        });
  }

  /**
   * Registers the next actor ref that the peer has announced. Only the reading thread calls this
   * method.
   */
  public void handleAnnouncement(ByteBuffer body) {
    // Bound the memory that a peer can use. The margin is for refs that its threads send before
    // they notice that the table is full.
    if (receivedRefs.size() > MAX_REFS + 1_000) {
      throw new IllegalArgumentException("the other side uses more than " + MAX_REFS + " refs");
    }
    if (body.remaining() > MAX_PATH_BYTES) {
      throw new IllegalArgumentException("a ref has " + body.remaining() + " bytes");
    }
    String path = FrameFormat.decodeRef(body);
    if (!path.startsWith(endpoints.get(0) + "/") && !path.startsWith(endpoints.get(1) + "/")) {
      throw new IllegalArgumentException("the ref " + path + " is of a third node");
    }
    receivedRefs.add(resolver.resolveActorRef(path));
  }

  /**
   * Parses the address of a node's actor system, such as {@code akka://shop@host:2552}.
   *
   * @throws IllegalArgumentException when the text is not the address of a node
   */
  public static Address parseAddress(String text) {
    scala.Option<Address> address = AddressFromURIString.unapply(text);
    if (address.isEmpty() || address.get().hasLocalScope()) {
      throw new IllegalArgumentException("'" + text + "' is not the address of a node");
    }
    return address.get();
  }

  @SuppressWarnings("unchecked")
  @Override
  public <T> ActorRef<T> get(ByteBuffer in) {
    int number = in.getInt();
    if (number < 0 || number >= receivedRefs.size()) {
      throw new IllegalArgumentException("the other side did not send ref number " + number);
    }
    return (ActorRef<T>) receivedRefs.get(number);
  }
}
