package io.tidemark.client.internal.core.session;

import io.tidemark.client.internal.core.session.PartitionRequestSender.InFlightRequest;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.CommandTimeouts;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.Kind;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.retry.Backoff;
import io.tidemark.internal.retry.RoundPacer;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * A client's commands to one partition, and its session there (M5, M7). A command gets its number
 * when it is first sent, and keeps it in each retry.
 *
 * <p>Invariant: a command that was sent in one session is never sent in another.
 */
final class CommandQueue {

  private static final int MAX_REQUEST_BYTES = 128 << 10;
  private static final long NO_SESSION = -1;
  private static final long ACKNOWLEDGE_NANOS = 500_000_000;

  private static final class Sent {
    private InFlightRequest flight;
    private int count;

    /** Kept until the earlier requests are answered. */
    private SessionResponse response;
  }

  private final PartitionRequestSender link;
  private final RoundPacer pacer;
  private final AdmissionControl admission;
  private final long secret;
  private final long sessionTimeoutNanos;

  /** All commands in order. One that has ended stays until the earlier ones have. */
  private final List<PendingOperation> calls = new ArrayList<>();

  private final Deque<Sent> sent = new ArrayDeque<>();

  /** How many of the first calls have numbers, and how many are in {@link #sent}. */
  private int numbered;

  private int inFlight;

  /** The number of the first call. */
  private long first;

  private long session = NO_SESSION;

  /** The leader has heard of the session after this time. */
  private long heardAt;

  private long sendAt;
  private long added;

  /** Of the replies since the last request without commands. The replicas may still keep them. */
  private long replyBytes;

  /**
   * To skip timed-out commands, the queue gives up its requests in flight. Without pauses, a stream
   * of time-outs would let no answer arrive, and so never end.
   */
  private final Backoff skips = new Backoff(250_000_000, 8_000_000_000L);

  private long skipAt = Long.MIN_VALUE;

  CommandQueue(
      PartitionRequestSender link,
      AdmissionControl admission,
      long secret,
      long sessionTimeoutNanos) {
    this.link = link;
    this.pacer = new RoundPacer(link.pacing);
    this.admission = admission;
    this.secret = secret;
    this.sessionTimeoutNanos = sessionTimeoutNanos;
  }

  int size() {
    return calls.size();
  }

  void add(PendingOperation call, int inAllQueues) {
    admission.arrived(calls.size(), inAllQueues);
    if (call.shed(admission, calls.size(), link.now())) {
      return;
    }
    call.afterCommands = added++;
    calls.add(call);
  }

  boolean isEmpty() {
    return calls.isEmpty();
  }

  /** How many commands were ever added. */
  long added() {
    return added;
  }

  /** How many of the first commands have ended. */
  long ended() {
    return calls.isEmpty() ? added : calls.get(0).afterCommands;
  }

  void send(long now) {
    boolean acknowledges =
        replyBytes > SessionRequest.IDLE_REPLY_BYTES && now - heardAt >= ACKNOWLEDGE_NANOS;
    boolean isQuiet =
        session != NO_SESSION && (acknowledges || now - heardAt >= sessionTimeoutNanos / 4);
    if (calls.size() == inFlight && !isQuiet || now < sendAt || !link.hasLeader()) {
      return;
    }
    // After a long silence, ask first. Otherwise an ended session makes an outcome unknown.
    boolean isDoubtful = numbered == 0 && now - heardAt >= sessionTimeoutNanos / 2;
    if (session == NO_SESSION || isDoubtful || calls.isEmpty()) {
      if (sent.isEmpty()) {
        replyBytes = 0;
        send(session == NO_SESSION ? Kind.OPEN : Kind.COMMANDS, List.of());
      }
      return;
    }
    while (inFlight < calls.size() && pacer.tryStart(calls.size() - inFlight, hasFullSize(), now)) {
      send(Kind.COMMANDS, nextBodies());
    }
  }

  /** An estimate: the newest command stands for all that are not sent. */
  private boolean hasFullSize() {
    long each = calls.get(calls.size() - 1).call.body().remaining();
    return each * (calls.size() - inFlight) >= MAX_REQUEST_BYTES;
  }

  private List<ByteBuffer> nextBodies() {
    List<ByteBuffer> bodies = new ArrayList<>();
    int room = Math.min(MAX_REQUEST_BYTES, link.maxCallBytes());
    for (int i = inFlight; i < calls.size() && bodies.size() < LengthPrefixedList.MAX_COUNT; i++) {
      PendingOperation call = calls.get(i);
      room -= LengthPrefixedList.bytesOf(call.call.body());
      if (room < 0 && !bodies.isEmpty()) {
        break;
      }
      call.attempts++;
      bodies.add(call.call.body());
    }
    return bodies;
  }

  private void send(Kind kind, List<ByteBuffer> bodies) {
    CommandTimeouts times =
        CommandTimeouts.of(
            bodies.size(), it -> calls.get(inFlight + it).timeLeft(admission, link.now()));
    SessionRequest request =
        new SessionRequest(
            link.partition,
            kind,
            session,
            secret,
            first + inFlight,
            first,
            times,
            LengthPrefixedList.join(bodies));
    Sent one = new Sent();
    one.count = bodies.size();
    inFlight += one.count;
    numbered = Math.max(numbered, inFlight);
    sent.add(one);
    one.flight =
        link.send(
            link.leader(),
            request,
            (flight, response) -> {
              one.response = response;
              while (!sent.isEmpty() && sent.peek().response != null) {
                answered(sent.remove());
              }
            });
  }

  private void answered(Sent one) {
    SessionResponse response = one.response;
    ErrorCode error = response.error();
    if (error == ErrorCode.NONE) {
      skips.reset();
      skipAt = Long.MIN_VALUE;
      heardAt = Math.max(heardAt, one.flight.firstSentAt);
      session = one.flight.request.kind() == Kind.OPEN ? response.position() : session;
      replyBytes += response.replies().remaining();
      List<ByteBuffer> replies = LengthPrefixedList.split(response.replies());
      for (int i = 0; i < replies.size(); i++) {
        end(calls.get(i), replies.get(i), one);
      }
      removeFirst(replies.size());
      pacer.ended(one.flight.firstSentAt, replies.size(), calls.size() - inFlight, link.now());
      if (replies.size() < one.count) {
        pacer.receiverIsBusy(link.now());
        rewind();
      }
    } else if (error == ErrorCode.SESSION_EXPIRED) {
      calls.subList(0, numbered).forEach(it -> it.fail(error, response.message()));
      removeFirst(numbered);
      rewind();
      session = NO_SESSION;
      first = 0;
    } else if (error.isRetriable()) {
      rewind();
      sendAt = link.now() + link.backoffNanos();
    } else {
      if (one.flight.attempts == 1) {
        // The only copy of this request was refused.
        calls.subList(0, one.count).forEach(it -> it.attempts--);
      }
      failAll(error, response.message());
      heardAt = one.count == 0 ? link.now() : heardAt;
    }
  }

  private void end(PendingOperation call, ByteBuffer reply, Sent one) {
    long now = link.now();
    if (reply.hasRemaining()) {
      admission.answered(call.waited(now), now - one.flight.firstSentAt, now);
      call.reply(reply, one.response.position());
    } else {
      call.skipped(admission.skipped(now));
    }
  }

  private void removeFirst(int count) {
    calls.subList(0, count).clear();
    int withNumbers = Math.min(count, numbered);
    first += withNumbers;
    numbered -= withNumbers;
    inFlight = Math.max(0, inFlight - count);
  }

  /** Forgets the requests in flight. Their commands are sent again. */
  private void rewind() {
    sent.forEach(it -> link.cancel(it.flight));
    sent.clear();
    pacer.droppedAll();
    inFlight = 0;
  }

  /**
   * The next request acknowledges the first commands that have timed out. After that they can no
   * longer run, so they never run after a later one.
   */
  void expire(long now) {
    int ahead = numbered;
    for (PendingOperation call : calls.subList(numbered, calls.size())) {
      ahead += call.shed(admission, ahead, now) ? 0 : 1;
    }
    calls.forEach(it -> link.expire(it, now));
    calls.subList(numbered, calls.size()).removeIf(PendingOperation::hasEnded);
    int count = 0;
    while (count < numbered && calls.get(count).hasEnded()) {
      count++;
    }
    if (count > 0 && (count >= inFlight || now >= skipAt)) {
      skipAt = now + skips.next();
      removeFirst(count);
      rewind();
    }
  }

  long nextDeadline() {
    return pacer.nextDeadline(link.now());
  }

  void failAll(ErrorCode error, String reason) {
    calls.forEach(it -> it.fail(error, reason));
    removeFirst(calls.size());
    rewind();
  }
}
