package io.bowline.raft.grpc.internal.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The content of a file, or the error from reading it. Comparing two instances detects any change.
///
/// @param setting the setting's name and the path, for error messages
record CredentialFile(String setting, ByteBuffer content, @Nullable String readError) {
  private static final int MAX_FILE_BYTES = 1 << 20;
  private static final int JKS_MAGIC = 0xFEEDFEED;

  static CredentialFile read(String field, Path path) {
    if (path.toString().contains("-----BEGIN ")) {
      // Do not quote the value, which may contain a private key.
      return new CredentialFile(
          field, ByteBuffer.allocate(0), "is PEM text: save it in a file and set that file's path");
    }
    String setting = field + "=" + path;
    try (InputStream in = Files.newInputStream(path)) {
      ByteBuffer content = ByteBuffer.wrap(in.readNBytes(MAX_FILE_BYTES));
      return new CredentialFile(
          setting,
          content,
          content.remaining() < MAX_FILE_BYTES || in.read() < 0
              ? null
              : "is larger than 1 MiB: check the path");
    } catch (IOException e) {
      return new CredentialFile(
          setting,
          ByteBuffer.allocate(0),
          "cannot be read ("
              + e.getClass().getSimpleName()
              + "): check the path and its permissions");
    }
  }

  private byte[] bytes() throws CredentialException {
    if (readError != null) {
      throw new CredentialException(readError);
    } else if (!content.hasRemaining()) {
      throw new CredentialException("is empty: check the command that wrote it");
    }
    byte[] bytes = new byte[content.remaining()];
    content.get(0, bytes);
    return bytes;
  }

  /// Parses one or more certificates from PEM, DER or PKCS #7.
  List<X509Certificate> certificates() throws GeneralSecurityException {
    List<X509Certificate> found = new ArrayList<>();
    List<byte[]> blocks = isDer() ? List.of(bytes()) : PemParser.certificates(bytes());
    for (byte[] der : blocks) {
      CertificateFactory.getInstance("X.509")
          .generateCertificates(new ByteArrayInputStream(der))
          .forEach(certificate -> found.add((X509Certificate) certificate));
    }
    if (found.isEmpty()) {
      throw new CredentialException("has no BEGIN CERTIFICATE: use a PEM certificate file");
    }
    return found;
  }

  PrivateKey privateKey(char @Nullable [] password) throws GeneralSecurityException, IOException {
    return PrivateKeyParser.parse(isDer() ? bytes() : PemParser.privateKey(bytes()), password);
  }

  KeyStore keyStore(char[] password) throws GeneralSecurityException, IOException {
    if (PemParser.isPem(bytes())) {
      throw new CredentialException(
          "is a PEM file, not a PKCS12 or JKS store: set it as certificate, key or authorities");
    }
    KeyStore store = KeyStore.getInstance(isJks() ? "JKS" : "PKCS12");
    try {
      // The certificates of a JKS store can be read without its password.
      store.load(
          new ByteArrayInputStream(bytes()), isJks() && password.length == 0 ? null : password);
    } catch (IOException e) {
      if (e.getCause() instanceof UnrecoverableKeyException) {
        throw new CredentialException("cannot be opened: the password is wrong or missing");
      }
      throw e;
    }
    return store;
  }

  /// Distinguishes DER from text. Throws for a key store, which belongs in another setting.
  private boolean isDer() throws CredentialException {
    byte[] bytes = bytes();
    boolean isDer = !PemParser.isPem(bytes) && DerValue.isSequence(bytes);
    // A PKCS12 store starts with version 3. Private keys have version 0 or 1.
    if (isJks() || (isDer && DerValue.parse(bytes).child(0).hex().equals("03"))) {
      throw new CredentialException("is a PKCS12 or JKS store: set it as keyStore or trustStore");
    }
    return isDer;
  }

  private boolean isJks() {
    return content.remaining() >= Integer.BYTES && content.getInt(0) == JKS_MAGIC;
  }
}
