package io.tidemark.internal.stream;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.memory.MemoryAccount;
import java.util.Iterator;
import java.util.function.Consumer;

/**
 * Reads a {@link StateCheckpoint}, from which a restarted replica restores the indexes of its
 * entities or state machines without reading the whole log. Fields and indexes must be read in the
 * order in which they were added to the {@link CheckpointWriter}. Each method throws a runtime
 * exception if the checkpoint is malformed.
 */
public final class CheckpointReader {
  public final FieldReader fields;
  public final FieldReader bulk;

  /** The section that {@link #requireEnd} does not check, so that a release may ignore it. */
  public final FieldReader sample;

  private final Iterator<StreamIndex> indexes;

  public CheckpointReader(StateCheckpoint checkpoint) {
    this.fields = new FieldReader(checkpoint.fields());
    this.bulk = new FieldReader(checkpoint.bulk());
    this.sample = new FieldReader(checkpoint.sample());
    this.indexes = checkpoint.indexes().iterator();
  }

  /** Replaces the entries of an index with those of the checkpoint's next index. */
  public void readIndex(StreamIndex target) {
    target.replaceWith(indexes.next());
  }

  /**
   * Reads a list from the checkpoint's section for large data. It fails once the elements take
   * twice the account's limit, so that a malformed list cannot fill the heap.
   *
   * @param elementReader reads one element, and counts it in the account
   */
  public void readBulkList(MemoryAccount memory, Consumer<FieldReader> elementReader) {
    for (long remaining = bulk.readVarlong(); remaining > 0; remaining--) {
      elementReader.accept(bulk);
      if (memory.bytes() / 2 > memory.limit()) {
        throw new IllegalArgumentException(memory.rejectionMessage());
      }
    }
  }

  public LeaderEpochs readEpochs() {
    return LeaderEpochs.of(
        fields.readList(it -> new LeaderEpochs.Entry((int) it.readVarlong(), it.readVarlong())));
  }

  /** Throws if the checkpoint contains fields or indexes that have not been read. */
  public void requireEnd() {
    if (fields.remainingBytes().hasRemaining()
        || bulk.remainingBytes().hasRemaining()
        || indexes.hasNext()) {
      throw new IllegalArgumentException("there are bytes after the last field");
    }
  }
}
