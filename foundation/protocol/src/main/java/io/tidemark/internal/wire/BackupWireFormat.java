package io.tidemark.internal.wire;

import static io.tidemark.internal.wire.WireFormat.NOTHING;
import static io.tidemark.internal.wire.WireFormat.error;
import static io.tidemark.internal.wire.WireFormat.flag;
import static io.tidemark.internal.wire.WireFormat.partition;
import static io.tidemark.internal.wire.WireFormat.put;
import static io.tidemark.internal.wire.WireFormat.putFlag;
import static io.tidemark.internal.wire.WireFormat.text;

import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupRequest.DescribeLog;
import io.tidemark.internal.protocol.replica.BackupRequest.DescribeRestore;
import io.tidemark.internal.protocol.replica.BackupRequest.PauseCommits;
import io.tidemark.internal.protocol.replica.BackupRequest.ResumeCommits;
import io.tidemark.internal.protocol.replica.BackupRequest.UploadRecords;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.BackupResponse.Failed;
import io.tidemark.internal.protocol.replica.BackupResponse.LogOffsets;
import io.tidemark.internal.protocol.replica.BackupResponse.RestoreProgress;
import io.tidemark.internal.protocol.replica.BackupResponse.UploadProgress;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;

/**
 * Writes and reads the messages that coordinate backups. All requests share one {@link WireCodec},
 * as do all responses, so the first byte of the fields identifies the record.
 */
final class BackupWireFormat {
  private static final byte DESCRIBE_LOG = 'D';
  private static final byte PAUSE_COMMITS = 'P';
  private static final byte RESUME_COMMITS = 'C';
  private static final byte UPLOAD_RECORDS = 'U';
  private static final byte DESCRIBE_RESTORE = 'R';

  private static final byte FAILED = 'f';
  private static final byte LOG_OFFSETS = 'd';
  private static final byte UPLOAD_PROGRESS = 'u';
  private static final byte RESTORE_PROGRESS = 'r';

  private BackupWireFormat() {}

  static void writeRequest(ByteBuffer out, BackupRequest request) {
    if (request instanceof DescribeLog) {
      begin(out, DESCRIBE_LOG, request);
    } else if (request instanceof PauseCommits pause) {
      begin(out, PAUSE_COMMITS, request).putLong(pause.maxPauseMs());
    } else if (request instanceof ResumeCommits) {
      begin(out, RESUME_COMMITS, request);
    } else if (request instanceof UploadRecords upload) {
      begin(out, UPLOAD_RECORDS, request).putLong(upload.endOffset());
    } else if (request instanceof DescribeRestore) {
      begin(out, DESCRIBE_RESTORE, request);
    } else {
      throw new IllegalArgumentException("no wire format for " + request);
    }
  }

  /** Writes the fields with which every request starts: its type, partition and leader epoch. */
  private static ByteBuffer begin(ByteBuffer out, byte kind, BackupRequest request) {
    put(out.put(kind), request.partition());
    return out.putInt(request.leaderEpoch());
  }

  static BackupRequest readRequest(ByteBuffer in) {
    byte kind = in.get();
    return switch (kind) {
      case DESCRIBE_LOG -> new DescribeLog(partition(in), in.getInt());
      case PAUSE_COMMITS -> new PauseCommits(partition(in), in.getInt(), in.getLong());
      case RESUME_COMMITS -> new ResumeCommits(partition(in), in.getInt());
      case UPLOAD_RECORDS -> new UploadRecords(partition(in), in.getInt(), in.getLong());
      case DESCRIBE_RESTORE -> new DescribeRestore(partition(in), in.getInt());
      default -> throw NewerFormatException.ofKind("backup request", kind);
    };
  }

  static void writeResponse(ByteBuffer out, BackupResponse response) {
    if (response instanceof Failed failed) {
      put(out.put(FAILED), failed.error());
      put(out, failed.message());
    } else if (response instanceof LogOffsets log) {
      out.put(LOG_OFFSETS).putLong(log.startOffset()).putLong(log.stableOffset());
      putFlag(out.putLong(log.highWatermark()).putLong(log.endOffset()), log.sealed());
    } else if (response instanceof UploadProgress upload) {
      out.put(UPLOAD_PROGRESS).putLong(upload.localStartOffset()).putLong(upload.uploadedOffset());
      put(out, upload.failure());
    } else if (response instanceof RestoreProgress restore) {
      out.put(RESTORE_PROGRESS).putLong(restore.endOffset());
      putFlag(out, restore.complete());
      putFlag(out, restore.lost());
      put(out, restore.failure());
    } else {
      throw new IllegalArgumentException("no wire format for " + response);
    }
  }

  static BackupResponse readResponse(ByteBuffer in) {
    byte kind = in.get();
    return switch (kind) {
      case FAILED -> new Failed(error(in), text(in));
      case LOG_OFFSETS ->
          new LogOffsets(in.getLong(), in.getLong(), in.getLong(), in.getLong(), flag(in), NOTHING);
      case UPLOAD_PROGRESS -> new UploadProgress(in.getLong(), in.getLong(), text(in));
      case RESTORE_PROGRESS -> new RestoreProgress(in.getLong(), flag(in), flag(in), text(in));
      default -> throw NewerFormatException.ofKind("backup response", kind);
    };
  }

  /** Returns the bytes that follow a response's fields, which are its encoded leader epochs, if any. */
  static ByteBuffer payloadOf(BackupResponse response) {
    return response instanceof LogOffsets log ? log.epochs() : NOTHING;
  }

  static BackupResponse withPayload(BackupResponse response, ByteBuffer payload) {
    return response instanceof LogOffsets log ? log.withEpochs(payload) : response;
  }
}
