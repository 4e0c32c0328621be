package io.tidemark.client.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.protocol.FetchRequest;
import io.tidemark.protocol.FetchResponse;
import io.tidemark.protocol.ListOffsetsRequest;
import io.tidemark.protocol.ListOffsetsRequest.Position;
import io.tidemark.protocol.ListOffsetsResponse;
import java.util.List;
import java.util.UUID;

/** A reader's core, for a shell outside of this package. */
public final class SimReader {

  /** What the shell does for it. */
  public interface Shell {
    void fetch(long requestId, int broker, FetchRequest request);

    void listOffsets(long requestId, int broker, ListOffsetsRequest request);

    void askTopic();

    void delivered(FetchResponse response);

    void deliveredOffset(long offset);

    void outOfRange(long offset);

    /** What was read from an offset on is not what the log holds now. */
    void truncated(long divergesAt, int lastEpoch);

    void refused(ErrorCode error);
  }

  private final ReaderCore core;
  private final Shell shell;

  /**
   * @param onlyBroker the replica to read, −1 for the leader
   * @param rack where the reader stands, empty to read from the leader
   */
  public SimReader(int partition, int onlyBroker, String rack, Shell shell) {
    this.core = new ReaderCore(partition, onlyBroker, rack);
    this.shell = shell;
  }

  /**
   * @param lastEpoch of the record before the offset, −1 when that is not known
   */
  public void read(long offset, int lastEpoch, int maxBytes, long now) {
    perform(core.read(offset, lastEpoch, maxBytes, now));
  }

  public void find(Position position, long now) {
    perform(core.find(position, -1, now));
  }

  public void described(UUID topic, PartitionState state, long now) {
    perform(core.described(topic, state, now));
  }

  public void fetched(long requestId, FetchResponse response, long now) {
    perform(core.answered(requestId, response, now));
  }

  public void listed(long requestId, ListOffsetsResponse response, long now) {
    perform(core.answered(requestId, response, now));
  }

  public void timePassed(long now) {
    perform(core.timePassed(now));
  }

  public boolean isIdle() {
    return core.isIdle();
  }

  private void send(ReaderEffect.Send send) {
    if (send.request() instanceof FetchRequest fetch) {
      shell.fetch(send.requestId(), send.broker(), fetch);
    } else {
      shell.listOffsets(send.requestId(), send.broker(), (ListOffsetsRequest) send.request());
    }
  }

  private void perform(List<ReaderEffect> effects) {
    for (ReaderEffect effect : effects) {
      if (effect instanceof ReaderEffect.Send send) {
        send(send);
      } else if (effect instanceof ReaderEffect.AskTopic) {
        shell.askTopic();
      } else if (effect instanceof ReaderEffect.Deliver deliver) {
        shell.delivered(deliver.response());
      } else if (effect instanceof ReaderEffect.DeliverOffset deliver) {
        shell.deliveredOffset(deliver.offset());
      } else if (effect instanceof ReaderEffect.OutOfRange outOfRange) {
        shell.outOfRange(outOfRange.offset());
      } else if (effect instanceof ReaderEffect.Truncated truncated) {
        shell.truncated(truncated.divergesAt(), truncated.lastEpoch());
      } else if (effect instanceof ReaderEffect.Refused refused) {
        shell.refused(refused.error());
      }
    }
  }
}
