package io.tidemark.client;

/** The offset of a consumed record. Only a transaction can commit it. */
public final class PartitionOffset {
  final CommittableOffset read;

  PartitionOffset(CommittableOffset read) {
    this.read = read;
  }

  public TopicPartition partition() {
    return read.partition();
  }

  public long offset() {
    return read.offset();
  }

  @Override
  public String toString() {
    return partition() + "@" + offset();
  }
}
