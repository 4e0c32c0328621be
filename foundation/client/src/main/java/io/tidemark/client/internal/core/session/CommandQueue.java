package io.tidemark.client.internal.core.session;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import io.tidemark.client.internal.core.session.PartitionRequestSender.InFlightRequest;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.CommandTimeouts;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.OpenSession;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Opened;
import io.tidemark.internal.protocol.replica.SessionResponse.Replied;
import io.tidemark.internal.retry.Backoff;
import io.tidemark.internal.retry.RoundPacer;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Sends a client's commands, in order and in batches, to the state machines or the replicated
 * journal of one partition.
 *
 * <p>A retry must not run a command twice. The queue therefore opens a session with the leader and
 * gives each command a sequence number, which stays the same in every retry (M5, M7).
 *
 * <p>Invariant: a command that was sent in one session is never sent in another, where the leader
 * could not recognize it. If the session expires, such commands fail with an unknown outcome.
 */
final class CommandQueue {

  private static final int MAX_REQUEST_BYTES = 128 << 10;
  private static final long NO_SESSION = -1;
  /** How long an idle client waits before it acknowledges large replies with an empty request. */
  private static final long ACKNOWLEDGE_NANOS = MILLISECONDS.toNanos(500);

  /** A request whose response has not been handled yet, with the number of commands in it. */
  private static final class Sent {
    private @Nullable InFlightRequest flight;
    private int count;

    /** The response, which is held here until the responses to all earlier requests have been handled. */
    private @Nullable SessionResponse response;

InFlightRequest inFlightRequest() { if (flight == null) { throw new IllegalStateException("no response is handled while its request is being sent"); } return flight; }
  }

  private final PartitionRequestSender sender;
  private final RoundPacer pacer;
  private final AdmissionControl admission;
  private final long secret;
  private final long sessionTimeoutNanos;

  /**
   * The queued commands in order. A command that fails after it was sent keeps its place until the
   * earlier ones are removed, because its index determines its sequence number.
   */
  private final List<PendingOperation> calls = new ArrayList<>();

  private final Deque<Sent> sent = new ArrayDeque<>();

  /**
   * How many commands at the head of the queue have been given a sequence number by being sent.
   * After a rewind, this can exceed the number of commands in {@link #sent}.
   */
  private int numbered;

  private int inFlight;

  /** The sequence number of the command at the head of the queue. */
  private long firstSequenceNumber;

  private long session = NO_SESSION;

  /**
   * When the latest successful request was first sent. The leader has renewed the session at some
   * later time.
   */
  private long heardAt;

  private long sendAt;
  private long added;

  /**
   * The size of the replies since the last request without commands. Replicas keep a reply for
   * retries until the client acknowledges it.
   */
  private long replyBytes;

  /**
   * Limits how often timed-out commands are skipped. Skipping cancels the requests in flight, so
   * without a backoff, continuous timeouts would keep any response from arriving.
   */
  private final Backoff skips = new Backoff(MILLISECONDS.toNanos(250), SECONDS.toNanos(8));

  private long skipAt = Long.MIN_VALUE;

  CommandQueue(
      PartitionRequestSender sender,
      AdmissionControl admission,
      long secret,
      long sessionTimeoutNanos) {
    this.sender = sender;
    this.pacer = new RoundPacer(sender.pacing);
    this.admission = admission;
    this.secret = secret;
    this.sessionTimeoutNanos = sessionTimeoutNanos;
  }

  int size() {
    return calls.size();
  }

  /**
   * Queues a command, unless admission control rejects it.
   *
   * @param inAllQueues the number of operations in all queues of this client
   */
  void add(PendingOperation call, int inAllQueues) {
    admission.arrived(calls.size(), inAllQueues);
    if (call.shed(admission, calls.size(), sender.now())) {
      return;
    }
    call.orderAfter(added++);
    calls.add(call);
  }

  boolean isEmpty() {
    return calls.isEmpty();
  }

  /** Returns how many commands have ever been added to this queue. */
  long added() {
    return added;
  }

  /**
   * Returns how many of the commands ever added precede the oldest one that is still queued.
   * Linearizable queries use this count to wait for earlier commands.
   */
  long ended() {
    return calls.isEmpty() ? added : calls.get(0).precedingCommands();
  }

  /** Sends as many queued commands as pacing allows. It opens a session first if there is none, and sends an empty request to keep an idle session alive. */
  void send(long now) {
    boolean acknowledges =
        replyBytes > SessionRequest.IDLE_REPLY_BYTES && now - heardAt >= ACKNOWLEDGE_NANOS;
    boolean needsKeepAlive =
        session != NO_SESSION && (acknowledges || now - heardAt >= sessionTimeoutNanos / 4);
    boolean hasNothingToSend = calls.size() == inFlight && !needsKeepAlive;
if (hasNothingToSend || now < sendAt || !sender.hasLeader()) {
      return;
    }
    // After a long idle time, check the session with an empty request first. Commands that are sent
    // in an expired session would fail with an unknown outcome.
    boolean mayHaveExpired = numbered == 0 && now - heardAt >= sessionTimeoutNanos / 2;
    if (session == NO_SESSION || mayHaveExpired || calls.isEmpty()) {
      if (sent.isEmpty()) {
        replyBytes = 0;
        if (session == NO_SESSION) {
          transmit(new OpenSession(sender.partition, secret), 0);
        } else {
          sendCommands(List.of());
        }
      }
      return;
    }
    while (inFlight < calls.size() && pacer.tryStart(calls.size() - inFlight, hasFullSize(), now)) {
      sendCommands(nextBodies());
    }
  }

  /**
   * Estimates whether the unsent commands fill a request, assuming that all are as large as the
   * newest.
   */
  private boolean hasFullSize() {
    long each = calls.get(calls.size() - 1).call.body().remaining();
    return each * (calls.size() - inFlight) >= MAX_REQUEST_BYTES;
  }

  /** Returns the bodies of as many unsent commands as fit into one request, and counts an attempt for each of them. */
  private List<ByteBuffer> nextBodies() {
    List<ByteBuffer> bodies = new ArrayList<>();
    int room = Math.min(MAX_REQUEST_BYTES, sender.maxCallBytes());
    for (int i = inFlight; i < calls.size() && bodies.size() < LengthPrefixedList.MAX_COUNT; i++) {
      PendingOperation call = calls.get(i);
      room -= LengthPrefixedList.bytesOf(call.call.body());
      if (room < 0 && !bodies.isEmpty()) {
        break;
      }
      call.recordAttempt();
      bodies.add(call.call.body());
    }
    return bodies;
  }

  private void sendCommands(List<ByteBuffer> bodies) {
    CommandTimeouts times =
        CommandTimeouts.of(
            bodies.size(), it -> calls.get(inFlight + it).timeLeft(admission, sender.now()));
    SessionRequest request =
        new RunCommands(
            sender.partition,
            session,
            secret,
            firstSequenceNumber + inFlight,
            firstSequenceNumber,
            times,
            LengthPrefixedList.join(bodies));
    transmit(request, bodies.size());
  }

  private void transmit(SessionRequest request, int commands) {
    Sent batch = new Sent();
    batch.count = commands;
    inFlight += batch.count;
    numbered = Math.max(numbered, inFlight);
    sent.add(batch);
    batch.flight =
        sender.send(
            sender.leader(),
            request,
            (flight, response) -> {
              batch.response = response;
              handleResponsesInOrder();
            });
  }

  /** Handles the received responses in the order of their requests, up to the first request that has no response yet. */
private void handleResponsesInOrder() { while (!sent.isEmpty()) { SessionResponse response = sent.element().response; if (response == null) { return; } answered(sent.remove(), response); } }

/** Completes the commands that a response has replies for, and resends the others. If the session has expired, the commands that were sent in it fail. Any other permanent error fails all queued commands. */
private void answered(Sent batch, SessionResponse response) {
    ErrorCode error = response.error();
    if (error == ErrorCode.NONE) {
      skips.reset();
      skipAt = Long.MIN_VALUE;
      heardAt = Math.max(heardAt, batch.inFlightRequest().firstSentAt);
      if (response instanceof Opened opened) {
        session = opened.session();
      }
      replyBytes += response.replies().remaining();
      List<ByteBuffer> replies = LengthPrefixedList.split(response.replies());
      for (int i = 0; i < replies.size(); i++) {
        end(calls.get(i), replies.get(i), batch, response);
      }
      removeFirst(replies.size());
      pacer.ended(batch.inFlightRequest().firstSentAt, replies.size(), calls.size() - inFlight, sender.now());
      if (replies.size() < batch.count) {
        pacer.receiverIsBusy(sender.now());
        rewind();
      }
    } else if (error == ErrorCode.SESSION_EXPIRED) {
      calls.subList(0, numbered).forEach(it -> it.fail(error, response.message()));
      removeFirst(numbered);
      rewind();
      session = NO_SESSION;
      firstSequenceNumber = 0;
    } else if (error.isRetriable()) {
      rewind();
      sendAt = sender.now() + sender.backoffNanos();
    } else {
      if (batch.inFlightRequest().attempts() == 1) {
        // The request was sent only once and was rejected, so this attempt cannot have run the
        // commands.
        calls.subList(0, batch.count).forEach(PendingOperation::retractAttempt);
      }
      failAll(error, response.message());
      if (batch.count == 0) {
// Otherwise, a rejected keep-alive would be due again immediately.
heardAt = sender.now(); }
    }
  }

  /** Delivers a command's reply. An empty reply means that the leader has skipped the command, which therefore fails. */
  private void end(PendingOperation call, ByteBuffer reply, Sent batch, SessionResponse response) {
    long now = sender.now();
    if (reply.hasRemaining()) {
      admission.answered(call.waited(now), now - batch.inFlightRequest().firstSentAt, now);
      call.reply(reply, ((Replied) response).position());
    } else {
      call.skipped(admission.skipped(now));
    }
  }

  /** Removes commands from the head of the queue, and advances the first sequence number past those that had one. */
  private void removeFirst(int count) {
    calls.subList(0, count).clear();
    int withNumbers = Math.min(count, numbered);
    firstSequenceNumber += withNumbers;
    numbered -= withNumbers;
    inFlight = Math.max(0, inFlight - count);
  }

  /** Forgets the requests in flight. Their commands are sent again. */
  private void rewind() {
    sent.forEach(it -> sender.cancel(it.inFlightRequest()));
    sent.clear();
    pacer.droppedAll();
    inFlight = 0;
  }

  /**
   * Sheds load and fails the commands that have timed out. Failed commands at the head of the queue
   * are removed, so that the next request acknowledges their sequence numbers. The leader can then
   * no longer run them, which keeps them from running after a later command.
   */
  void expire(long now) {
    int ahead = numbered;
    for (PendingOperation call : calls.subList(numbered, calls.size())) {
      if (!call.shed(admission, ahead, now)) { ahead++; }
    }
    calls.forEach(it -> sender.expire(it, now));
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

  /** Returns when a batch that pacing has delayed is due, or {@code NEVER} if there is none. */
  long nextDeadline() {
    return pacer.nextDeadline(sender.now());
  }

  void failAll(ErrorCode error, String reason) {
    calls.forEach(it -> it.fail(error, reason));
    removeFirst(calls.size());
    rewind();
  }
}
