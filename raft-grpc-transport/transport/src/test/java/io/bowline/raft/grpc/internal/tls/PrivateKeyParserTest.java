package io.bowline.raft.grpc.internal.tls;

import static io.bowline.raft.grpc.internal.tls.DerValue.INTEGER;
import static io.bowline.raft.grpc.internal.tls.DerValue.OCTET_STRING;
import static io.bowline.raft.grpc.internal.tls.DerValue.SEQUENCE;
import static io.bowline.raft.grpc.internal.tls.DerValue.encode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class PrivateKeyParserTest {
  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }

  @Test
  void keyWithTooManyIterationsIsRefusedWithoutDerivingIt() {
    byte[] block = encode(OCTET_STRING, new byte[16]);
    byte[] parameters = encode(SEQUENCE, block, encode(INTEGER, hex("00989681")));
    byte[] pbkdf2 = encode(SEQUENCE, hex("06092a864886f70d01050c"), parameters);
    byte[] aes = encode(SEQUENCE, hex("0609608648016503040102"), block);
    byte[] pbes2 = encode(SEQUENCE, hex("06092a864886f70d01050d"), encode(SEQUENCE, pbkdf2, aes));
    byte[] pkcs12 = encode(SEQUENCE, hex("060a2a864886f70d010c0103"), parameters);

    for (byte[] scheme : List.of(pbes2, pkcs12)) {
      assertThatThrownBy(
              () -> PrivateKeyParser.parse(encode(SEQUENCE, scheme, block), new char[] {'x'}))
          .hasMessageContaining("more than 10000000 iterations");
    }
  }

  @Test
  void lengthAbove32BitsDoesNotWrap() {
    assertThatThrownBy(() -> DerValue.parse(hex("0485010000000107")))
        .hasMessageContaining("truncated");
  }
}
