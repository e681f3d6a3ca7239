package io.bowline.raft.grpc.internal.tls;

import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/// A private key and its certificate chain, as a key manager that always presents them. The key is
/// never exported, so it may reside in a hardware module. Immutable.
public final class CertifiedKey extends X509ExtendedKeyManager {
  private static final String ALIAS = "bowline";
  private static final byte[] CHALLENGE = {1};

  private final PrivateKey key;
  private final List<X509Certificate> chain;

  private CertifiedKey(PrivateKey key, List<X509Certificate> chain) {
    this.key = key;
    this.chain = chain;
  }

  /// Finds the key's certificate among certificates in any order, and sorts its issuers after it.
  static CertifiedKey of(PrivateKey key, List<X509Certificate> certificates)
      throws GeneralSecurityException {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          case "EdDSA", "Ed25519", "Ed448" -> key.getAlgorithm();
          default -> throw new CredentialException(PrivateKeyParser.UNSUPPORTED);
        };
    byte[] signature = sign(algorithm, key);
    for (X509Certificate leaf : certificates) {
      if (verifies(algorithm, leaf, signature)) {
        List<X509Certificate> leafFirst =
            Stream.concat(Stream.of(leaf), certificates.stream()).distinct().toList();
        List<X509Certificate> path = CertificateChains.path(leafFirst, List.of());
        // Keep the certificates outside the path, because a peer may need a cross-signed one.
        return new CertifiedKey(
            key, Stream.concat(path.stream(), leafFirst.stream()).distinct().toList());
      }
    }
    throw new CredentialException(
        "is not the key of the certificate: use a matching key and certificate");
  }

  private static byte[] sign(String algorithm, PrivateKey key) throws GeneralSecurityException {
    Signature signer = Signature.getInstance(algorithm);
    try {
      signer.initSign(key);
      signer.update(CHALLENGE);
      return signer.sign();
    } catch (InvalidKeyException | SignatureException e) {
      throw new CredentialException(
          PrivateKeyParser.UNSUPPORTED + " (" + NetworkInputChecks.sanitize(e) + ")");
    }
  }

  private static boolean verifies(String algorithm, X509Certificate certificate, byte[] signature)
      throws NoSuchAlgorithmException {
    Signature verifier = Signature.getInstance(algorithm);
    try {
      verifier.initVerify(certificate.getPublicKey());
      verifier.update(CHALLENGE);
      return verifier.verify(signature);
    } catch (InvalidKeyException | SignatureException _) {
      // The key is of another type.
      return false;
    }
  }

  /// Returns the certificates, leaf first.
  List<X509Certificate> chain() {
    return chain;
  }

  /// Ignores a suffix such as that of `EC/secp256r1`, which Bouncy Castle's TLS adds.
  private @Nullable String aliasFor(String... keyTypes) {
    String own = chain.getFirst().getPublicKey().getAlgorithm();
    return Arrays.stream(keyTypes).anyMatch(type -> own.equals(type) || type.startsWith(own + "/"))
        ? ALIAS
        : null;
  }

  @Override
  public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
    return aliasFor(keyTypes);
  }

  @Override
  public @Nullable String chooseEngineClientAlias(
      String[] keyTypes, Principal[] issuers, SSLEngine engine) {
    return aliasFor(keyTypes);
  }

  @Override
  public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
    return aliasFor(keyType);
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String keyType, Principal[] issuers, SSLEngine engine) {
    return aliasFor(keyType);
  }

  @Override
  public String @Nullable [] getClientAliases(String keyType, Principal[] issuers) {
    return aliasFor(keyType) == null ? null : new String[] {ALIAS};
  }

  @Override
  public String @Nullable [] getServerAliases(String keyType, Principal[] issuers) {
    return getClientAliases(keyType, issuers);
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return chain.toArray(X509Certificate[]::new);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return key;
  }
}
