package io.tidemark.internal.storage.plugin;

import akka.actor.ActorRef;
import akka.actor.ExtendedActorSystem;
import akka.persistence.AtomicWrite;
import akka.persistence.PersistentRepr;
import akka.persistence.PersistentRepr$;
import akka.persistence.journal.Tagged;
import akka.serialization.ByteBufferSerializer;
import akka.serialization.Serialization;
import akka.serialization.Serialization$;
import akka.serialization.SerializationExtension;
import akka.serialization.Serializer;
import akka.serialization.Serializers;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.PayloadChecksum;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.storage.segment.EntryEncoder;
import io.tidemark.internal.storage.segment.StoredEntry;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.UnaryOperator;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Converts the events of persistent actors to the local journal's binary entries and back, using
 * Akka serialization. The journal has no queries, so a tagged event is stored without its tags.
 */
final class JournalEventCodec {
  private final ExtendedActorSystem system;
  private final Serialization serialization;
  private final WriteBufferPool buffers;

  /**
   * Size of the largest recent write, used as the size of the next buffer. A write that does not
   * fit is encoded again.
   */
  private volatile int expectedBytes;

  JournalEventCodec(ExtendedActorSystem system, WriteBufferPool buffers) {
    this.system = system;
    this.serialization = SerializationExtension.get(system);
    this.buffers = buffers;
  }

  /**
   * Encodes an atomic write. Any exception means that its events cannot be stored.
   *
   * @param adapter the application's event adapters
   */
  EncodedAtomicWrite encode(AtomicWrite write, UnaryOperator<PersistentRepr> adapter)
      throws Exception {
    List<PersistentRepr> events = CollectionConverters.asJava(write.payload());
    EntryEncoder encoder = new EntryEncoder(buffers, expectedBytes);
    boolean encoded = false;
    try {
      for (int i = 0; i < events.size(); i++) {
        encodeEvent(encoder, adapter.apply(events.get(i)), i + 1 < events.size());
      }
      encoded = true;
    } finally {
      if (!encoded) {
        encoder.releaseBuffer();
      }
    }
    ByteBuffer bytes = encoder.finish();
    expectedBytes = Math.max(bytes.remaining(), expectedBytes - expectedBytes / 8);
    return new EncodedAtomicWrite(
        write.persistenceId(),
        write.lowestSequenceNr(),
        write.highestSequenceNr(),
        bytes,
        boundaryOf(events.get(0)));
  }

  /**
   * Returns whether the event must begin a new file. The event that starts a log compaction must,
   * so that all earlier files can be deleted afterwards.
   */
  private static EncodedAtomicWrite.Boundary boundaryOf(PersistentRepr event) {
    if (!(event.payload() instanceof LogEvent.CompactionStarted started)) {
      return EncodedAtomicWrite.Boundary.NONE;
    }
    return started.erasesWriteAhead()
        ? EncodedAtomicWrite.Boundary.ALL_FILES
        : EncodedAtomicWrite.Boundary.SEGMENT;
  }

  /**
   * Serializes one event, and appends it to the encoder as a journal entry.
   *
   * @param continuesAtomicWrite whether another event of the same atomic write follows
   */
  private void encodeEvent(EntryEncoder encoder, PersistentRepr repr, boolean continuesAtomicWrite)
      throws Exception {
    if (repr.metadata().isDefined()) {
      throw new NotSerializableException(
          "This journal does not support event metadata (replicated event sourcing)");
    }
    Object event = repr.payload() instanceof Tagged tagged ? tagged.payload() : repr.payload();
    Serializer serializer = serialization.serializerFor(event.getClass());
    long timestamp = repr.timestamp() == 0 ? System.currentTimeMillis() : repr.timestamp();
    EntryEncoder.PayloadWriter payload;
    if (serializer instanceof ByteBufferSerializer direct) {
      payload = new DirectPayloadWriter(direct, serializer.identifier(), event);
    } else {
      byte[] bytes;
      try {
        bytes = serialization.serialize(event).get();
      } catch (Exception e) {
        SerializerFailures.redactIfFromApplication(serializer.identifier(), e);
        throw e;
      }
      payload = into -> into.put(bytes);
    }
    encoder.add(
        repr.sequenceNr(),
        timestamp,
        serializer.identifier(),
        Serializers.manifestFor(serializer, event),
        repr.manifest(),
        repr.writerUuid(),
        continuesAtomicWrite,
        payload);
  }

  /** The serializer writes directly into the entry, and provides the checksum if it can. */
  private final class DirectPayloadWriter implements EntryEncoder.PayloadWriter {
    private final ByteBufferSerializer serializer;
    private final int serializerId;
    private final Object event;

    DirectPayloadWriter(ByteBufferSerializer serializer, int serializerId, Object event) {
      this.serializerId = serializerId;
      this.serializer = serializer;
      this.event = event;
    }

    @Override
    public void write(ByteBuffer into) {
      try {
        Serialization$.MODULE$.withTransportInformation(
            system,
            () -> {
              serializer.toBinary(event, into);
              return null;
            });
      } catch (Exception e) {
        SerializerFailures.redactIfFromApplication(serializerId, e);
        throw e;
      }
    }

    @Override
    public int checksum(ByteBuffer written, int from, int to) {
      return serializer instanceof PayloadChecksum checksumProvider
          ? checksumProvider.checksum(event, written, from, to)
          : Crc32cCombiner.checksum(written, from, to);
    }
  }

  PersistentRepr decode(String persistenceId, StoredEntry entry) throws NotSerializableException {
    return PersistentRepr$.MODULE$
        .apply(
            deserializeEvent(entry),
            entry.sequenceNr(),
            persistenceId,
            entry.eventManifest(),
            false,
            ActorRef.noSender(),
            entry.writerUuid())
        .withTimestamp(entry.timestamp());
  }

  private Object deserializeEvent(StoredEntry entry) throws NotSerializableException {
    try {
      return serialization.deserializeByteBuffer(
          entry.payload(), entry.serializerId(), entry.manifest());
    } catch (Exception e) {
      SerializerFailures.redactIfFromApplication(entry.serializerId(), e);
      throw e;
    }
  }
}
