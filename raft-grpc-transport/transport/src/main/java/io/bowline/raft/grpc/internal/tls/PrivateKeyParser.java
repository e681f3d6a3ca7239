package io.bowline.raft.grpc.internal.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Parses private keys. The JDK reads only PKCS #8, so PKCS #1 and SEC 1 keys are wrapped in it.
final class PrivateKeyParser {
  /// The JDK's names of the supported key algorithms.
  static final List<String> ALGORITHMS = List.of("EC", "RSA", "EdDSA");

  static final String UNSUPPORTED =
      "holds no supported private key: use RSA, Ed25519, or EC on P-256, P-384 or P-521";

  private static final byte[] RSA_OID_AND_NULL =
      HexFormat.of().parseHex("06092a864886f70d0101010500");
  private static final byte[] EC_OID = HexFormat.of().parseHex("06072a8648ce3d0201");

  private PrivateKeyParser() {}

  static PrivateKey parse(byte[] der, char @Nullable [] password)
      throws GeneralSecurityException, IOException {
    PKCS8EncodedKeySpec spec = new PKCS8EncodedKeySpec(toPkcs8(der, password));
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(spec);
      } catch (InvalidKeySpecException _) {
        // Each factory accepts only its own algorithm, so try the next.
      }
    }
    throw new CredentialException(UNSUPPORTED);
  }

  /// Recognizes the format by the types of its first two fields, because DER files have no label.
  private static byte[] toPkcs8(byte[] der, char @Nullable [] password)
      throws GeneralSecurityException, IOException {
    DerValue key = DerValue.parse(der);
    if (key.child(0).tag == DerValue.SEQUENCE && key.child(1).tag == DerValue.OCTET_STRING) {
      if (password == null) {
        throw new CredentialException("is encrypted: set keyPassword");
      }
      return PrivateKeyDecryptor.decrypt(der, password);
    }
    return switch (key.child(1).tag) {
      // PKCS #1: version, modulus, ... (RFC 8017).
      case DerValue.INTEGER -> wrap(der, RSA_OID_AND_NULL);
      // SEC 1: version, key, curve, ... (RFC 5915).
      case DerValue.OCTET_STRING -> wrap(der, EC_OID, key.child(2).content);
      default -> der;
    };
  }

  private static byte[] wrap(byte[] key, byte[]... algorithm) {
    byte[] version = DerValue.encode(DerValue.INTEGER, new byte[] {0});
    return DerValue.encode(
        DerValue.SEQUENCE,
        version,
        DerValue.encode(DerValue.SEQUENCE, algorithm),
        DerValue.encode(DerValue.OCTET_STRING, key));
  }
}
