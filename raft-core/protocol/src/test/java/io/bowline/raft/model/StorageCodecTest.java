package io.bowline.raft.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests that [Codec#forStorage] changes nothing for a codec that was written without it.
class StorageCodecTest {
  private static final Codec<String> PLAIN = Codec.utf8();
  private static final Codec<String> VERSIONED =
      Codec.of(text -> PLAIN.encode("v1:" + text), StorageCodecTest::decodeVersioned);

  /// Stands for a mock, or for a wrapper whose forwarding methods are generated.
  private record Generated(Supplier<Codec<String>> variant) implements Codec<String> {
    @Override
    public byte[] encode(String text) {
      return VERSIONED.encode(text);
    }

    @Override
    public String decode(ByteBuffer bytes) {
      return VERSIONED.decode(bytes);
    }

    @Override
    public Codec<String> forStorage() {
      return variant.get();
    }

    @Override
    public Codec<String> forReplies() {
      return variant.get();
    }
  }

  private static String decodeVersioned(ByteBuffer bytes) {
    String text = PLAIN.decode(bytes);
    if (!text.startsWith("v1:")) {
      throw new IllegalArgumentException("no version");
    }
    return text.substring(3);
  }

  @SuppressWarnings("unchecked") // The handler passes only strings.
  private static Codec<String> proxyThatForwardsOtherMethods() {
    InvocationHandler handler =
        (_, method, arguments) ->
            switch (method.getName()) {
              case "encode" -> VERSIONED.encode((String) arguments[0]);
              case "decode" -> VERSIONED.decode((ByteBuffer) arguments[0]);
              default -> method.invoke(PLAIN, arguments);
            };
    return (Codec<String>)
        Proxy.newProxyInstance(Codec.class.getClassLoader(), new Class<?>[] {Codec.class}, handler);
  }

  static Stream<Codec<String>> codecsWithoutAVariant() {
    return Stream.of(
        proxyThatForwardsOtherMethods(),
        new Generated(() -> null),
        new Generated(() -> {
          throw new UnsupportedOperationException();
        }));
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("codecsWithoutAVariant")
  void proxyOrMockKeepsItsBytesAndItsErrors(Codec<String> codec) {
    assertThat(replies(codec).encode("a")).isEqualTo(reply("v1:a").array());
    assertThat(replies(codec).decode(reply("v1:a"))).isEqualTo("a");
    assertThatThrownBy(() -> replies(codec).decode(reply("a"))).hasMessage("no version");
  }

  @Test
  void variantReadsOnlyTheBytesThatTheCodecRefuses() {
    Codec<String> replies = replies(new Generated(() -> PLAIN));

    assertThat(replies.encode("a")).isEqualTo(reply("v1:a").array());
    assertThat(replies.decode(reply("v1:a"))).isEqualTo("a");
    assertThat(replies.decode(reply("b"))).isEqualTo("b");
  }

  private static Codec<String> replies(Codec<String> codec) {
    return CommandType.of("echo", PLAIN, codec).replies();
  }

  private static ByteBuffer reply(String body) {
    return ByteBuffer.wrap(replies(PLAIN).encode(body));
  }
}
