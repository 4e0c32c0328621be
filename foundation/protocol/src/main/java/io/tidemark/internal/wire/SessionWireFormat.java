package io.tidemark.internal.wire;

import static io.tidemark.internal.wire.WireFormat.NOTHING;
import static io.tidemark.internal.wire.WireFormat.bytes;
import static io.tidemark.internal.wire.WireFormat.error;
import static io.tidemark.internal.wire.WireFormat.flag;
import static io.tidemark.internal.wire.WireFormat.partition;
import static io.tidemark.internal.wire.WireFormat.put;
import static io.tidemark.internal.wire.WireFormat.putFlag;
import static io.tidemark.internal.wire.WireFormat.text;

import io.tidemark.internal.protocol.CommandTimeouts;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.DeliverMessages;
import io.tidemark.internal.protocol.replica.SessionRequest.OpenSession;
import io.tidemark.internal.protocol.replica.SessionRequest.QueryPeer;
import io.tidemark.internal.protocol.replica.SessionRequest.ReportVersion;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionRequest.RunQueries;
import io.tidemark.internal.protocol.replica.SessionRequest.WatchQuery;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Delivered;
import io.tidemark.internal.protocol.replica.SessionResponse.Failed;
import io.tidemark.internal.protocol.replica.SessionResponse.Opened;
import io.tidemark.internal.protocol.replica.SessionResponse.Replied;
import io.tidemark.internal.protocol.replica.SessionResponse.VersionNoted;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;

/**
 * Writes and reads the messages for state machines and the replicated journal. All requests share
 * one {@link WireCodec}, as do all responses, so the first byte of the fields identifies the
 * record.
 */
final class SessionWireFormat {
  private static final byte OPEN_SESSION = 'O';
  private static final byte RUN_COMMANDS = 'C';
  private static final byte RUN_QUERIES = 'Q';
  private static final byte WATCH_QUERY = 'W';
  private static final byte QUERY_PEER = 'P';
  private static final byte REPORT_VERSION = 'V';
  private static final byte DELIVER_MESSAGES = 'D';

  private static final byte FAILED = 'f';
  private static final byte OPENED = 'o';
  private static final byte REPLIED = 'r';
  private static final byte DELIVERED = 'd';
  private static final byte VERSION_NOTED = 'v';

  private SessionWireFormat() {}

  static void writeRequest(ByteBuffer out, SessionRequest request) {
    if (request instanceof RunCommands commands) {
      begin(out, RUN_COMMANDS, request).putLong(commands.session()).putLong(commands.secret());
      out.putLong(commands.firstSequence()).putLong(commands.acknowledgedBelow());
      ByteBuffer times = commands.timesLeft().codes().duplicate();
      out.putInt(commands.timesLeft().ageMs()).putInt(times.remaining()).put(times);
    } else if (request instanceof RunQueries queries) {
      putFlag(begin(out, RUN_QUERIES, request), queries.linearizable());
      out.putLong(queries.minOffset());
    } else if (request instanceof WatchQuery watch) {
      begin(out, WATCH_QUERY, request).putLong(watch.fromOffset());
    } else if (request instanceof DeliverMessages) {
      begin(out, DELIVER_MESSAGES, request);
    } else if (request instanceof OpenSession open) {
      begin(out, OPEN_SESSION, request).putLong(open.secret());
    } else if (request instanceof QueryPeer query) {
      begin(out, QUERY_PEER, request).putLong(query.minOffset());
    } else if (request instanceof ReportVersion report) {
      begin(out, REPORT_VERSION, request).putInt(report.brokerId()).putInt(report.version());
    } else {
      throw new IllegalArgumentException("no wire format for " + request);
    }
  }

  /** Writes the fields with which every request starts: its type and its partition. */
  private static ByteBuffer begin(ByteBuffer out, byte kind, SessionRequest request) {
    put(out.put(kind), request.partition());
    return out;
  }

  static SessionRequest readRequest(ByteBuffer in) {
    byte kind = in.get();
    return switch (kind) {
      case RUN_COMMANDS ->
          new RunCommands(
              partition(in),
              in.getLong(),
              in.getLong(),
              in.getLong(),
              in.getLong(),
              new CommandTimeouts(in.getInt(), bytes(in)),
              NOTHING);
      case RUN_QUERIES -> new RunQueries(partition(in), flag(in), in.getLong(), NOTHING);
      case WATCH_QUERY -> new WatchQuery(partition(in), in.getLong(), NOTHING);
      case DELIVER_MESSAGES -> new DeliverMessages(partition(in), NOTHING);
      case OPEN_SESSION -> new OpenSession(partition(in), in.getLong());
      case QUERY_PEER -> new QueryPeer(partition(in), in.getLong(), NOTHING);
      case REPORT_VERSION -> new ReportVersion(partition(in), in.getInt(), in.getInt());
      default -> throw NewerFormatException.ofKind("session request", kind);
    };
  }

  static void writeResponse(ByteBuffer out, SessionResponse response) {
    if (response instanceof Replied replied) {
      out.put(REPLIED).putLong(replied.position());
    } else if (response instanceof Delivered delivered) {
      out.put(DELIVERED).putInt(delivered.accepted());
    } else if (response instanceof Opened opened) {
      out.put(OPENED).putLong(opened.session());
    } else if (response instanceof VersionNoted) {
      out.put(VERSION_NOTED);
    } else if (response instanceof Failed failed) {
      put(out.put(FAILED), failed.error());
      put(out, failed.message());
    } else {
      throw new IllegalArgumentException("no wire format for " + response);
    }
  }

  static SessionResponse readResponse(ByteBuffer in) {
    byte kind = in.get();
    return switch (kind) {
      case REPLIED -> new Replied(in.getLong(), NOTHING);
      case DELIVERED -> new Delivered(in.getInt());
      case OPENED -> new Opened(in.getLong());
      case VERSION_NOTED -> new VersionNoted();
      case FAILED -> new Failed(error(in), text(in));
      default -> throw NewerFormatException.ofKind("session response", kind);
    };
  }

  /** Attaches the received payload to a decoded response, if its type carries replies. */
  static SessionResponse withReplies(SessionResponse response, ByteBuffer replies) {
    return response instanceof Replied replied
        ? new Replied(replied.position(), replies)
        : response;
  }
}
