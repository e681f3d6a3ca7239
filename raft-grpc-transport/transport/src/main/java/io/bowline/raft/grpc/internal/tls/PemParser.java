package io.bowline.raft.grpc.internal.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Extracts DER data from PEM text. Ignores byte order marks, line endings, indentation, text
/// between blocks, and blocks of other types.
final class PemParser {
  /// A certificate must start its line or directly follow another block, so that a CA that is
  /// commented out is not trusted.
  private static final Pattern CERTIFICATE =
      Pattern.compile(
          "(?m)(?:^|\\G|KEY-----)[ \\t\"]*+-----BEGIN ((?:X509 )?CERTIFICATE|PKCS7)-----"
              + "([^-]*+)(-----END \\1-----)?");

  private static final Pattern KEY =
      Pattern.compile(
          "-----BEGIN ((?:RSA |EC |ENCRYPTED )?PRIVATE KEY)-----([^-]*+)(-----END \\1-----)?");

  private PemParser() {}

  static boolean isPem(byte[] file) {
    return text(file).contains("-----BEGIN ");
  }

  static List<byte[]> certificates(byte[] file) throws CredentialException {
    List<byte[]> blocks = new ArrayList<>();
    Matcher block = CERTIFICATE.matcher(text(file));
    while (block.find()) {
      blocks.add(decode(block));
    }
    return blocks;
  }

  /// Returns the first private key.
  static byte[] privateKey(byte[] file) throws CredentialException {
    String text = text(file);
    Matcher block = KEY.matcher(text);
    if (!block.find()) {
      throw new CredentialException(
          "has no BEGIN PRIVATE KEY: set key to the private key file,"
              + " or convert the key with `openssl pkcs8 -topk8 -nocrypt`");
    } else if (block.group(3) == null && text.contains("DEK-Info:")) {
      throw PrivateKeyDecryptor.unsupported("OpenSSL's legacy MD5-based scheme");
    }
    return decode(block);
  }

  private static byte[] decode(Matcher block) throws CredentialException {
    if (block.group(3) == null) {
      throw new CredentialException(
          "is truncated: END " + block.group(1) + " is missing. Copy the whole file");
    }
    return Base64.getMimeDecoder().decode(block.group(2));
  }

  /// PEM is ASCII, so dropping all other bytes removes byte order marks and decodes UTF-16. Escaped
  /// line breaks come from values that were copied out of JSON.
  private static String text(byte[] file) {
    return new String(file, ISO_8859_1)
        .replaceAll("[^\\x01-\\x7f]", "")
        .replaceAll("\\\\[rn]", "\n");
  }
}
