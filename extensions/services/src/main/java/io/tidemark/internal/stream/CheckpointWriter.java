package io.tidemark.internal.stream;

import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.log.index.LeaderEpochs;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds a {@link StateCheckpoint}, a copy of the indexes of a partition's entities or state
 * machines that speeds up a restart. The thread that owns the indexes copies them into this writer,
 * so that another thread can store the copy while requests continue. {@link CheckpointReader}
 * returns the fields and indexes in the order in which they were added.
 */
public final class CheckpointWriter {
  public final FieldWriter fields = new FieldWriter();
  public final FieldWriter bulk = new FieldWriter();
  public final FieldWriter sample = new FieldWriter();
  private final List<StreamIndex> indexes = new ArrayList<>();
  private final List<Runnable> deferred = new ArrayList<>();

  /** Adds a copy of the index, and returns that copy. */
  public StreamIndex addIndex(StreamIndex index) {
    StreamIndex copy = index.copy();
    indexes.add(copy);
    return copy;
  }

  public void addEpochs(LeaderEpochs epochs) {
    fields.writeList(
        epochs.entries(),
        (writer, it) -> writer.writeVarlong(it.epoch()).writeVarlong(it.startOffset()));
  }

  /** Defers work on the copied data to {@link #finish}, so that it does not delay requests. */
  public void defer(Runnable work) {
    deferred.add(work);
  }

  /**
   * Runs the deferred work and builds the checkpoint. This need not run on the thread that owns the
   * indexes.
   */
  public StateCheckpoint finish(StateCheckpoint.Origin origin) {
    deferred.forEach(Runnable::run);
    return new StateCheckpoint(
        origin, fields.toBuffer(), bulk.toBuffer(), sample.toBuffer(), indexes);
  }
}
