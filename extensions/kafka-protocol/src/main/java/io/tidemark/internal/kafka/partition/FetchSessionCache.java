package io.tidemark.internal.kafka.partition;

import static org.apache.kafka.common.requests.FetchMetadata.FINAL_EPOCH;
import static org.apache.kafka.common.requests.FetchMetadata.INITIAL_EPOCH;
import static org.apache.kafka.common.requests.FetchMetadata.INVALID_SESSION_ID;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.security.Caller;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FetchRequest;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the fetch sessions of a node's Kafka consumers between their requests (KIP-227). A session
 * only saves work, so a consumer that gets none, or loses its own, continues by listing all its
 * partitions in each request. This class is not thread-safe.
 *
 * <p>Invariants: the sessions are bounded in number and in memory, and only the user and host that
 * have opened a session can use or close it.
 */
final class FetchSessionCache {
  static final int MAX_SESSIONS = 1_000;

  /** The time after which an unused session is dropped, because its consumer may have crashed. */
  static final long MAX_IDLE_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** All sessions together may take the memory pool's size divided by this number. */
  private static final int POOL_DIVISOR = 4;

  private static final int FIRST_VERSION_WITH_TOPIC_IDS = 13;

  sealed interface Admission {}

  /**
   * The request may be served from this session.
   *
   * @param sessionId the ID for the response; 0 if the session ends with that response
   */
  record Admitted(FetchSession session, int sessionId) implements Admission {}

  /** The request does not continue a session, and the client must list all its partitions again. */
  record Rejected(Errors error) implements Admission {}

  private record Cached(
      FetchSession session, Caller owner, boolean usesTopicIds, int nextEpoch, long usedAtNanos) {}

  /** The sessions by ID, from the least to the most recently used. */
  private final SequencedMap<Integer, Cached> sessions = new LinkedHashMap<>();

  private final MemoryAccount memory;
  private final IntSupplier ids;

  /**
   * Creates an empty cache.
   *
   * @param ids returns random positive numbers, so that an ID from before a restart is unknown
   */
  FetchSessionCache(MemoryAccount memory, IntSupplier ids) {
    this.memory = memory;
    this.ids = ids;
  }

  /** Finds or opens the request's session, and updates it with the request's partitions. */
  Admission admit(FetchRequest request, Caller caller, long nowNanos) {
    dropIdleSessions(nowNanos);
    int id = request.data().sessionId();
    int epoch = request.data().sessionEpoch();
    Cached cached = findOwn(id, caller);
    if (epoch == INITIAL_EPOCH || epoch == FINAL_EPOCH) {
      if (cached != null) {
        remove(id).close();
      }
      return open(request, caller, nowNanos);
    }
    if (cached == null) {
      return new Rejected(Errors.FETCH_SESSION_ID_NOT_FOUND);
    }
    // A client cannot know the next epoch before it has the previous response.
    if (epoch != cached.nextEpoch() || cached.session().hasRequestInProgress()) {
      return new Rejected(Errors.INVALID_FETCH_SESSION_EPOCH);
    }
    if (cached.usesTopicIds() != usesTopicIds(request)) {
      return new Rejected(Errors.FETCH_SESSION_TOPIC_ID_ERROR);
    }
    FetchSession session = remove(id);
    session.update(request.data());
    if (session.isEmpty()) {
      return admitOnce(session);
    }
    if (!hasRoomFor(session)) {
      session.close();
      return new Rejected(Errors.FETCH_SESSION_ID_NOT_FOUND);
    }
    return keep(id, session, request, caller, nowNanos);
  }

  private @Nullable Cached findOwn(int id, Caller caller) {
    Cached cached = sessions.get(id);
    return cached != null && cached.owner().equals(caller) ? cached : null;
  }

  /** Opens a session for a request that lists all its partitions. */
  private Admitted open(FetchRequest request, Caller caller, long nowNanos) {
    FetchSession session = new FetchSession(nowNanos);
    session.update(request.data());
    if (request.data().sessionEpoch() == FINAL_EPOCH || session.isEmpty() || !hasRoomFor(session)) {
      return admitOnce(session);
    }
    int id = ids.getAsInt();
    while (sessions.containsKey(id)) {
      id = ids.getAsInt();
    }
    return keep(id, session, request, caller, nowNanos);
  }

  private static Admitted admitOnce(FetchSession session) {
    session.closeAfterRequest();
    return new Admitted(session, INVALID_SESSION_ID);
  }

  private boolean hasRoomFor(FetchSession session) {
    return sessions.size() < MAX_SESSIONS
        && memory.bytes() + session.heapBytes() <= memory.limit() / POOL_DIVISOR;
  }

  private Admitted keep(
      int id, FetchSession session, FetchRequest request, Caller caller, long nowNanos) {
    // The caller itself refers to its request, and would keep the response's records in memory.
    Caller owner = new Caller(caller.kind(), caller.principal(), caller.host());
    int nextEpoch = FetchMetadata.nextEpoch(request.data().sessionEpoch());
    sessions.put(id, new Cached(session, owner, usesTopicIds(request), nextEpoch, nowNanos));
    memory.add(session.heapBytes());
    return new Admitted(session, id);
  }

  private FetchSession remove(int id) {
    Cached removed = sessions.remove(id);
    if (removed == null) {
      throw new IllegalStateException("fetch session " + id + " is not in the cache");
    }
    memory.add(-removed.session().heapBytes());
    return removed.session();
  }

  private void dropIdleSessions(long nowNanos) {
    while (!sessions.isEmpty()
        && nowNanos - sessions.firstEntry().getValue().usedAtNanos() >= MAX_IDLE_NANOS) {
      remove(sessions.firstEntry().getKey()).close();
    }
  }

  private static boolean usesTopicIds(FetchRequest request) {
    return request.version() >= FIRST_VERSION_WITH_TOPIC_IDS;
  }
}
