package io.tidemark.client;

import io.tidemark.client.ProducerMessage.Envelope;
import io.tidemark.client.ProducerMessage.Message;
import io.tidemark.client.ProducerMessage.MultiResult;
import io.tidemark.client.ProducerMessage.MultiResultPart;
import io.tidemark.client.ProducerMessage.PassThroughMessage;
import io.tidemark.client.ProducerMessage.PassThroughResult;
import io.tidemark.client.ProducerMessage.Result;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Describes the elements of one of a producer's flows or sinks, so that one stage can serve all of
 * them.
 *
 * @param recordsOf returns the records to write for an input element
 * @param resultOf returns the output for an input element, given the metadata of its records. It
 *     must not keep that list
 * @param <I> type of the input elements
 * @param <O> type of the output elements
 */
record SendElements<K, V, I, O>(
    Function<I, List<ProducerRecord<K, V>>> recordsOf,
    BiFunction<I, List<RecordMetadata>, O> resultOf) {

  /** Each element is a record, and is emitted unchanged. */
  static <K, V> SendElements<K, V, ProducerRecord<K, V>, ProducerRecord<K, V>> records() {
    return new SendElements<>(List::of, (record, _) -> record);
  }

  static <K, V, P> SendElements<K, V, ProducerMessage<K, V, P>, Result<K, V, P>> messages() {
    return new SendElements<>(
        message -> List.of(message.record()),
        (message, written) -> new Result<>(written.getFirst(), message));
  }

  static <K, V, P>
      SendElements<K, V, Envelope<K, V, P>, ProducerMessage.Results<K, V, P>> envelopes() {
    return new SendElements<>(Envelope::records, SendElements::resultsOf);
  }

  /** Each element is an envelope, and the output is the offsets that it passes through. */
  static <K, V, I extends Envelope<K, V, ? extends Committable>>
      SendElements<K, V, I, List<CommittableOffset>> committableEnvelopes() {
    return new SendElements<>(
        Envelope::records, (envelope, _) -> Committer.offsetsOf(envelope.passThrough()));
  }

  private static <K, V, P> ProducerMessage.Results<K, V, P> resultsOf(
      Envelope<K, V, P> envelope, List<RecordMetadata> written) {
    return switch (envelope) {
      case Message<K, V, P> single ->
          new Result<>(
              written.getFirst(), new ProducerMessage<>(single.record(), single.passThrough()));
      case PassThroughMessage<K, V, P> empty -> new PassThroughResult<>(empty.passThrough());
      default ->
          new MultiResult<>(
              IntStream.range(0, written.size())
                  .mapToObj(i -> new MultiResultPart<>(written.get(i), envelope.records().get(i)))
                  .toList(),
              envelope.passThrough());
    };
  }
}
