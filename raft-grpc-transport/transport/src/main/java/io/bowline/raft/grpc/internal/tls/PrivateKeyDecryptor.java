package io.bowline.raft.grpc.internal.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.PBEParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/// Decrypts PKCS #8 keys with the JDK's ciphers. This class reads the PBES2 parameters (RFC 8018)
/// itself, because the JDK's parser rejects Triple DES, the default of OpenSSL 3.0's `req`.
final class PrivateKeyDecryptor {
  private record CbcCipher(String algorithm, int keyBits) {}

  // Algorithms are identified by the hexadecimal DER content of their object identifiers.
  private static final String PBES2 = "2a864886f70d01050d";
  private static final String PBKDF2 = "2a864886f70d01050c";
  private static final Map<String, String> HASHES =
      Map.of(
          "2a864886f70d0207", "SHA1",
          "2a864886f70d0208", "SHA224",
          "2a864886f70d0209", "SHA256",
          "2a864886f70d020a", "SHA384",
          "2a864886f70d020b", "SHA512");
  private static final Map<String, CbcCipher> CIPHERS =
      Map.of(
          "2a864886f70d0307", new CbcCipher("DESede", 192),
          "608648016503040102", new CbcCipher("AES", 128),
          "608648016503040116", new CbcCipher("AES", 192),
          "60864801650304012a", new CbcCipher("AES", 256));

  /// Bounds the time to load a key to seconds. OpenSSL uses 2,048 iterations by default.
  private static final int MAX_ITERATIONS = 10_000_000;

  private PrivateKeyDecryptor() {}

  static byte[] decrypt(byte[] der, char[] password) throws GeneralSecurityException, IOException {
    DerValue encrypted = DerValue.parse(der);
    DerValue scheme = encrypted.child(0);
    try {
      Cipher cipher =
          scheme.child(0).hex().equals(PBES2)
              ? pbes2(scheme.child(1), password)
              : pbes1(der, scheme.child(1), password);
      byte[] key = cipher.doFinal(encrypted.child(1).content);
      // About one wrong password in 256 produces valid padding.
      if (!DerValue.isSequence(key)) {
        throw new BadPaddingException();
      }
      return key;
    } catch (BadPaddingException _) {
      throw new CredentialException("cannot be decrypted: keyPassword is wrong");
    } catch (NoSuchAlgorithmException _) {
      throw unsupported("an algorithm that this JDK lacks");
    }
  }

  static CredentialException unsupported(String scheme) {
    return new CredentialException(
        "is encrypted with " + scheme + ": convert it with `openssl pkcs8 -topk8 -v2 aes256`");
  }

  /// Returns the iteration count, which follows the salt in the parameters of both schemes.
  private static int iterations(DerValue parameters) throws CredentialException {
    BigInteger count = new BigInteger(1, parameters.child(1).content);
    if (count.compareTo(BigInteger.valueOf(MAX_ITERATIONS)) > 0) {
      throw unsupported("more than " + MAX_ITERATIONS + " iterations");
    }
    return count.intValue();
  }

  private static Cipher pbes1(byte[] der, DerValue parameters, char[] password)
      throws GeneralSecurityException, IOException {
    EncryptedPrivateKeyInfo info = new EncryptedPrivateKeyInfo(der);
    Cipher cipher = Cipher.getInstance(info.getAlgName());
    cipher.init(
        Cipher.DECRYPT_MODE,
        SecretKeyFactory.getInstance(info.getAlgName()).generateSecret(new PBEKeySpec(password)),
        new PBEParameterSpec(parameters.child(0).content, iterations(parameters)));
    return cipher;
  }

  private static Cipher pbes2(DerValue parameters, char[] password)
      throws GeneralSecurityException {
    DerValue encryption = parameters.child(1);
    CbcCipher type = CIPHERS.get(encryption.child(0).hex());
    if (type == null) {
      throw unsupported("a cipher other than AES-CBC or Triple DES");
    }
    byte[] key = deriveKey(parameters.child(0), password, type.keyBits());
    Cipher cipher = Cipher.getInstance(type.algorithm() + "/CBC/PKCS5Padding");
    cipher.init(
        Cipher.DECRYPT_MODE,
        new SecretKeySpec(key, type.algorithm()),
        new IvParameterSpec(encryption.child(1).content));
    return cipher;
  }

  private static byte[] deriveKey(DerValue function, char[] password, int bits)
      throws GeneralSecurityException {
    if (!function.child(0).hex().equals(PBKDF2)) {
      throw unsupported("a key derivation other than PBKDF2, such as scrypt");
    }
    DerValue parameters = function.child(1);
    byte[] salt = parameters.child(0).content;
    int iterations = iterations(parameters);
    // The hash function is an optional last field.
    DerValue last = parameters.child(parameters.children().size() - 1);
    String hash = last.tag == DerValue.SEQUENCE ? HASHES.get(last.child(0).hex()) : "SHA1";
    if (hash == null) {
      throw unsupported("an unsupported hash function");
    }
    return SecretKeyFactory.getInstance("PBKDF2WithHmac" + hash)
        .generateSecret(new PBEKeySpec(password, salt, iterations, bits))
        .getEncoded();
  }
}
