package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * One chunk of the metadata log's snapshot, in response to a {@link FetchSnapshotRequest}.
 *
 * @param currentLeader the leader that the responding member knows
 * @param snapshotEnd end offset of this snapshot; −1 on an error
 * @param snapshotEpoch the leader epoch of the last record that the snapshot covers, or −1 on an
 *     error
 * @param voters the voters at the end of the snapshot
 * @param size size of the whole snapshot in bytes
 * @param position position of these bytes in the snapshot
 * @param bytes the content of the chunk, which must not be modified
 */
public record FetchSnapshotResponse(
    ErrorCode error,
    CurrentLeader currentLeader,
    long snapshotEnd,
    int snapshotEpoch,
    List<Voter> voters,
    long size,
    long position,
    ByteBuffer bytes)
    implements ReplicaResponse {

  public FetchSnapshotResponse {
    voters = List.copyOf(voters);
  }

  public FetchSnapshotResponse withBytes(ByteBuffer newBytes) {
    return new FetchSnapshotResponse(
        error, currentLeader, snapshotEnd, snapshotEpoch, voters, size, position, newBytes);
  }

  public static FetchSnapshotResponse failed(ErrorCode error, int leaderId, int leaderEpoch) {
    return new FetchSnapshotResponse(
        error,
        new CurrentLeader(leaderId, leaderEpoch),
        /* snapshotEnd= */ -1,
        /* snapshotEpoch= */ -1,
        /* voters= */ List.of(),
        /* size= */ 0,
        /* position= */ 0,
        ByteBuffer.allocate(0));
  }
}
