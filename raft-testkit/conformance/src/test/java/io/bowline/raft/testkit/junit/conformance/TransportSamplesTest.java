package io.bowline.raft.testkit.junit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.HandshakeMessage;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Fails when a release adds a kind of message, or a field, that the transport kit does not send.
class TransportSamplesTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final List<Message> MESSAGES =
      Stream.concat(
              TransportSamples.peerRequests(N1).stream(), TransportSamples.peerReplies(N1).stream())
          .toList();

  @Test
  void everyKindAndFieldHasASample() throws ReflectiveOperationException {
    assertThat(gaps(Message.class, MESSAGES)).isEmpty();
    assertThat(gaps(HandshakeMessage.class, TransportSamples.handshakes())).isEmpty();
    assertThat(gaps(ClientRequest.class, TransportSamples.clientRequests())).isEmpty();
    assertThat(gaps(ClientReply.class, TransportSamples.clientReplies())).isEmpty();
  }

  @Test
  void missingKindsAndFieldsAreReported() throws ReflectiveOperationException {
    List<Message> incomplete =
        MESSAGES.stream()
            .filter(message -> !(message instanceof Message.Quiesce))
            .map(TransportSamples::withoutOptionalFields)
            .toList();

    assertThat(gaps(Message.class, incomplete))
        .containsExactlyInAnyOrder(
            "Message.Quiesce has no sample",
            "Message.SnapshotReply.window has only default values",
            "Message.HeartbeatReply.declinesLeadership has only default values");
  }

  @Test
  void everyRaftMessageIsValid() {
    assertThat(MESSAGES).allSatisfy(message -> assertThat(message.problem()).isNull());
  }

  private static List<String> gaps(Class<?> type, List<?> samples)
      throws ReflectiveOperationException {
    return gaps(type.getSimpleName(), type, samples);
  }

  /// Lists what the samples leave out of the type, its subtypes and, recursively, their fields.
  @SuppressWarnings("MixedMutabilityReturnType") // callers only read the list
  private static List<String> gaps(String path, Class<?> type, List<?> samples)
      throws ReflectiveOperationException {
    if (samples.isEmpty()) {
      return List.of(path + " has no sample");
    }
    if (samples.stream().allMatch(TransportSamplesTest::isDefault)) {
      return List.of(path + " has only default values");
    }
    List<?> values = samples.stream().filter(Objects::nonNull).toList();
    List<String> gaps = new ArrayList<>();
    if (type.isEnum() && type != Refusal.Invalid.Kind.class) { // That kind is never sent.
      Arrays.stream(type.getEnumConstants())
          .filter(constant -> !values.contains(constant))
          .forEach(constant -> gaps.add(path + "." + constant + " has no sample"));
    } else if (type.isSealed()) {
      for (Class<?> kind : type.getPermittedSubclasses()) {
        List<?> ofKind = values.stream().filter(kind::isInstance).toList();
        gaps.addAll(gaps(path + "." + kind.getSimpleName(), kind, ofKind));
      }
    } else if (type == List.class) {
      List<?> elements = values.stream().flatMap(list -> ((List<?>) list).stream()).toList();
      gaps.addAll(gaps(path, elements.getFirst().getClass(), elements));
    } else if (type.isRecord() && type != Membership.class) { // Membership encodes itself.
      for (RecordComponent field : type.getRecordComponents()) {
        List<@Nullable Object> ofField = new ArrayList<>();
        for (Object value : values) {
          ofField.add(field.getAccessor().invoke(value));
        }
        gaps.addAll(gaps(path + "." + field.getName(), field.getType(), ofField));
      }
    }
    return gaps;
  }

  private static boolean isDefault(@Nullable Object value) {
    return value == null
        || (value instanceof Number number && number.longValue() == 0)
        || List.of(false, "", List.of(), Payload.EMPTY, EntryBatch.EMPTY).contains(value);
  }
}
