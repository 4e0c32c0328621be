package io.tidemark.internal.wire;

import static io.tidemark.internal.wire.WireFormat.EMPTY_BUFFER;
import static io.tidemark.internal.wire.WireFormat.readBytes;
import static io.tidemark.internal.wire.WireFormat.readError;
import static io.tidemark.internal.wire.WireFormat.readFlag;
import static io.tidemark.internal.wire.WireFormat.readPartition;
import static io.tidemark.internal.wire.WireFormat.readString;
import static io.tidemark.internal.wire.WireFormat.write;
import static io.tidemark.internal.wire.WireFormat.writeFlag;

import io.tidemark.internal.protocol.CommandTimeouts;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.OpenSession;
import io.tidemark.internal.protocol.replica.SessionRequest.QueryPeer;
import io.tidemark.internal.protocol.replica.SessionRequest.ReportVersion;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionRequest.RunQueries;
import io.tidemark.internal.protocol.replica.SessionRequest.WatchQuery;
import io.tidemark.internal.protocol.replica.SessionResponse;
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

  private static final byte FAILED = 'f';
  private static final byte OPENED = 'o';
  private static final byte REPLIED = 'r';
  private static final byte VERSION_NOTED = 'v';

  private SessionWireFormat() {}

  static void writeRequest(ByteBuffer out, SessionRequest request) {
    switch (request) {
      case RunCommands commands -> {
        writeHeader(out, RUN_COMMANDS, request)
            .putLong(commands.session())
            .putLong(commands.secret());
        out.putLong(commands.firstSequence()).putLong(commands.acknowledgedBelow());
        ByteBuffer timeoutCodes = commands.timesLeft().codes().duplicate();
        out.putInt(commands.timesLeft().ageMs()).putInt(timeoutCodes.remaining()).put(timeoutCodes);
      }
      case RunQueries queries -> {
        writeFlag(writeHeader(out, RUN_QUERIES, request), queries.linearizable());
        out.putLong(queries.minOffset());
      }
      case WatchQuery watch -> writeHeader(out, WATCH_QUERY, request).putLong(watch.fromOffset());
      case OpenSession open -> writeHeader(out, OPEN_SESSION, request).putLong(open.secret());
      case QueryPeer query -> writeHeader(out, QUERY_PEER, request).putLong(query.minOffset());
      case ReportVersion report ->
          writeHeader(out, REPORT_VERSION, request)
              .putInt(report.brokerId())
              .putInt(report.version());
    }
  }

  /** Writes the fields with which every request starts: its type and its partition. */
  private static ByteBuffer writeHeader(ByteBuffer out, byte kind, SessionRequest request) {
    write(out.put(kind), request.partition());
    return out;
  }

  static SessionRequest readRequest(ByteBuffer in) {
    byte kind = in.get();
    return switch (kind) {
      case RUN_COMMANDS ->
          new RunCommands(
              readPartition(in),
              in.getLong(),
              in.getLong(),
              in.getLong(),
              in.getLong(),
              new CommandTimeouts(in.getInt(), readBytes(in)),
              EMPTY_BUFFER);
      case RUN_QUERIES ->
          new RunQueries(readPartition(in), readFlag(in), in.getLong(), EMPTY_BUFFER);
      case WATCH_QUERY -> new WatchQuery(readPartition(in), in.getLong(), EMPTY_BUFFER);
      case OPEN_SESSION -> new OpenSession(readPartition(in), in.getLong());
      case QUERY_PEER -> new QueryPeer(readPartition(in), in.getLong(), EMPTY_BUFFER);
      case REPORT_VERSION -> new ReportVersion(readPartition(in), in.getInt(), in.getInt());
      default -> throw NewerFormatException.unknownKind("session request", kind);
    };
  }

  static void writeResponse(ByteBuffer out, SessionResponse response) {
    switch (response) {
      case Replied replied -> out.put(REPLIED).putLong(replied.position());
      case Opened opened -> out.put(OPENED).putLong(opened.session());
      case VersionNoted _ -> out.put(VERSION_NOTED);
      case Failed failed -> {
        write(out.put(FAILED), failed.error());
        write(out, failed.message());
      }
    }
  }

  static SessionResponse readResponse(ByteBuffer in) {
    byte kind = in.get();
    return switch (kind) {
      case REPLIED -> new Replied(in.getLong(), EMPTY_BUFFER);
      case OPENED -> new Opened(in.getLong());
      case VERSION_NOTED -> new VersionNoted();
      case FAILED -> new Failed(readError(in), readString(in));
      default -> throw NewerFormatException.unknownKind("session response", kind);
    };
  }

  /** Attaches the received payload to a decoded response, if its type carries replies. */
  static SessionResponse withReplies(SessionResponse response, ByteBuffer replies) {
    return response instanceof Replied replied
        ? new Replied(replied.position(), replies)
        : response;
  }
}
