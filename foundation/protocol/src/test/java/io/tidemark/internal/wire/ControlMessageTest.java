package io.tidemark.internal.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import akka.actor.ExtendedActorSystem;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.group.GroupResponse.Done;
import io.tidemark.internal.wire.BrokerMessage.GroupAnswered;
import java.io.NotSerializableException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ControlMessageTest {
  private interface Nameless {
    record Ping() implements ControlMessage {}
  }

  private interface Clashing {
    @ControlMessage.Name("vote")
    record Ballot() implements ControlMessage {}
  }

  @Test
  void registering_a_message_class_without_a_name_fails() {
    assertThrows(
        IllegalArgumentException.class, () -> new ControlMessageRegistry(List.of(Nameless.class)));
  }

  @Test
  void registering_two_message_classes_with_the_same_name_fails() {
    assertThrows(
        IllegalArgumentException.class,
        () -> new ControlMessageRegistry(List.of(ReplicaMessage.class, Clashing.class)));
  }

  @Test
  void a_message_of_an_unlisted_class_cannot_be_sent() {
    ControlMessageRegistry names = new ControlMessageRegistry(List.of(ReplicaMessage.class));

    assertThrows(IllegalArgumentException.class, () -> names.nameOf(Clashing.Ballot.class));
  }

  @Test
  void only_control_messages_are_deserialized_from_a_peer() {
    ActorTestKit kit = ActorTestKit.create();
    try {
      ControlSerializer serializer =
          new ControlSerializer((ExtendedActorSystem) Adapter.toClassic(kit.system()));
      byte[] empty = {(byte) 0xbf, (byte) 0xff};
      for (String manifest :
          List.of("java.util.HashMap", "of-a-later-release", GroupAnswered.class.getName())) {
        assertThrows(
            NotSerializableException.class, () -> serializer.fromBinary(empty, manifest), manifest);
      }
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  void every_error_code_survives_a_serialization_round_trip() throws NotSerializableException {
    ActorTestKit kit = ActorTestKit.create();
    try {
      var serializer = new ControlSerializer((ExtendedActorSystem) Adapter.toClassic(kit.system()));
      for (ErrorCode code : ErrorCode.values()) {
        var message = new GroupAnswered(7, new Done(code));
        assertEquals(
            message,
            serializer.fromBinary(serializer.toBinary(message), serializer.manifest(message)));
      }
    } finally {
      kit.shutdownTestKit();
    }
  }
}
