package io.tidemark.client.internal.core.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.ProducerRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartitionerTest {
  private static final IntPredicate ALL_HAVE_LEADERS = partition -> true;

  private final Partitioner partitioner = new Partitioner(4);

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  private static OutgoingRecord withKey(ByteBuffer key) {
    return ProducerFixture.outgoing(new ProducerRecord<>("topic", key, bytes("v")), 0);
  }

  @ParameterizedTest
  @CsvSource({
    "21, -973932308",
    "foobar, -790332482",
    "a-little-bit-long-string, -985981536",
    "a-little-bit-longer-string, -1486304829",
    "lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8, -58897971",
    "abc, 479470107"
  })
  void keys_are_hashed_as_kafka_hashes_them(String key, int hash) {
    assertEquals(hash, Partitioner.murmur2(bytes(key)));
  }

  @Property
  void any_key_gets_the_same_partition_as_with_kafkas_partitioner(
      @ForAll byte[] key, @ForAll @IntRange(min = 1, max = 1_000) int partitions) {
    assertEquals(Utils.murmur2(key), Partitioner.murmur2(ByteBuffer.wrap(key)));
    assertEquals(
        BuiltInPartitioner.partitionForKey(key, partitions),
        partitioner.choose(withKey(ByteBuffer.wrap(key)), partitions, ALL_HAVE_LEADERS));
  }

  @Test
  void only_the_bytes_between_a_key_buffers_position_and_limit_are_hashed() {
    ByteBuffer middle = bytes("..abc..").position(2).limit(5);

    assertEquals(479470107, Partitioner.murmur2(middle));
  }

  @Test
  void a_keyed_record_keeps_its_partition_even_if_the_partition_has_no_leader() {
    OutgoingRecord record = withKey(bytes("abc"));

    assertEquals(
        partitioner.choose(record, 3, ALL_HAVE_LEADERS),
        partitioner.choose(record, 3, partition -> false));
  }

  @Test
  void records_without_a_key_stick_to_one_partition_until_the_partitioner_is_advanced() {
    OutgoingRecord record = withKey(null);

    assertEquals(1, partitioner.choose(record, 3, ALL_HAVE_LEADERS));
    assertEquals(1, partitioner.choose(record, 3, ALL_HAVE_LEADERS));
    List<Integer> following =
        Stream.generate(() -> partitioner.advanceStickyPartition(3, ALL_HAVE_LEADERS))
            .limit(4)
            .toList();

    assertEquals(List.of(2, 0, 1, 2), following);
    assertEquals(2, partitioner.choose(record, 3, ALL_HAVE_LEADERS));
  }

  @Test
  void records_without_a_key_skip_partitions_without_a_leader() {
    OutgoingRecord record = withKey(null);
    IntPredicate led = Set.of(1, 3)::contains;

    assertEquals(1, partitioner.choose(record, 4, led));
    assertEquals(3, partitioner.advanceStickyPartition(4, led));
    assertEquals(1, partitioner.advanceStickyPartition(4, led));
    assertEquals(1, partitioner.choose(record, 4, led));
  }

  @Test
  void records_without_a_key_rotate_through_the_partitions_if_no_partition_has_a_leader() {
    assertEquals(5, partitioner.advanceStickyPartition(7, partition -> false));
    assertEquals(6, partitioner.advanceStickyPartition(7, partition -> false));
  }

  @Test
  void an_explicit_partition_overrides_the_hash_of_the_key() {
    OutgoingRecord record =
        ProducerFixture.outgoing(new ProducerRecord<>("topic", 2, bytes("abc"), bytes("v")), 0);

    assertEquals(2, partitioner.choose(record, 3, ALL_HAVE_LEADERS));
  }
}
