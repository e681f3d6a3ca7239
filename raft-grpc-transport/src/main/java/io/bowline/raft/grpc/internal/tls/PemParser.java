package io.bowline.raft.grpc.internal.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses PEM certificates and keys. Exception messages are phrased to follow a file name. */
final class PemParser {
  private static final Pattern KEY =
      Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]+)-----END PRIVATE KEY-----");

  private PemParser() {}

  /** Parses one or more certificates. */
  static List<X509Certificate> certificates(String text) throws GeneralSecurityException {
    if (!text.contains("-----BEGIN CERTIFICATE-----")) {
      throw new GeneralSecurityException("has no BEGIN CERTIFICATE: use a PEM certificate file");
    }
    return CertificateFactory.getInstance("X.509")
        .generateCertificates(new ByteArrayInputStream(text.getBytes(ISO_8859_1)))
        .stream()
        .map(X509Certificate.class::cast)
        .toList();
  }

  /** Parses a private key and checks that it matches the certificate. */
  static PrivateKey key(String text, X509Certificate certificate) throws GeneralSecurityException {
    Matcher found = KEY.matcher(text);
    if (!found.find()) {
      throw new GeneralSecurityException(
          "has no BEGIN PRIVATE KEY: convert it with `openssl pkcs8 -topk8 -nocrypt`");
    }
    String kind = certificate.getPublicKey().getAlgorithm();
    PrivateKey key =
        KeyFactory.getInstance(kind)
            .generatePrivate(
                new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(found.group(1))));
    if (!isPair(key, certificate)) {
      throw new GeneralSecurityException(
          "is not the key of the certificate: use a matching key and certificate");
    }
    return key;
  }

  private static boolean isPair(PrivateKey key, X509Certificate certificate)
      throws GeneralSecurityException {
    Signature signature =
        Signature.getInstance(
            switch (key.getAlgorithm()) {
              case "RSA" -> "SHA256withRSA";
              case "EC" -> "SHA256withECDSA";
              default -> key.getAlgorithm();
            });
    byte[] anything = {1};
    signature.initSign(key);
    signature.update(anything);
    byte[] signed = signature.sign();
    signature.initVerify(certificate.getPublicKey());
    signature.update(anything);
    return signature.verify(signed);
  }
}
