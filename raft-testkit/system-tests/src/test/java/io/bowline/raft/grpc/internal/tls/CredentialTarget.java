package io.bowline.raft.grpc.internal.tls;

import static io.bowline.raft.grpc.internal.tls.DerValue.OCTET_STRING;
import static io.bowline.raft.grpc.internal.tls.DerValue.SEQUENCE;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.bowline.raft.fuzz.FuzzTarget;
import io.bowline.raft.model.internal.Problems;
import java.nio.ByteBuffer;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.PBEParameterSpec;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/// Reads the input as a PEM or DER file with a private key, and as one with certificates.
public final class CredentialTarget implements FuzzTarget {
  private static final char[] PASSWORD = "secret".toCharArray();

  @Override
  public List<byte[]> seeds() throws Exception {
    List<byte[]> seeds = new ArrayList<>();
    for (String algorithm : PrivateKeyParser.ALGORITHMS) {
      byte[] key = KeyPairGenerator.getInstance(algorithm).genKeyPair().getPrivate().getEncoded();
      add(seeds, "PRIVATE KEY", key);
      seeds.add(DerValue.parse(key).child(2).content); // PKCS #1 or SEC 1
    }
    byte[] key = seeds.getFirst();
    String pbes2 = "06092a864886f70d01050d";
    add(seeds, "ENCRYPTED PRIVATE KEY", encrypt(key, "PBEWithHmacSHA256AndAES_128", pbes2));
    seeds.add(encrypt(key, "PBEWithSHA1AndDESede", "060a2a864886f70d010c0103"));

    TrustManagerFactory system = TrustManagerFactory.getInstance("PKIX");
    system.init((KeyStore) null);
    X509TrustManager trust = (X509TrustManager) system.getTrustManagers()[0];
    add(seeds, "CERTIFICATE", trust.getAcceptedIssuers()[0].getEncoded());
    return seeds;
  }

  private static void add(List<byte[]> seeds, String label, byte[] der) {
    String base64 = Base64.getMimeEncoder().encodeToString(der);
    seeds.add(der);
    seeds.add(
        ("-----BEGIN " + label + "-----\n" + base64 + "\n-----END " + label + "-----\n")
            .getBytes(US_ASCII));
  }

  private static byte[] encrypt(byte[] key, String algorithm, String oid) throws Exception {
    Cipher cipher = Cipher.getInstance(algorithm);
    cipher.init(
        Cipher.ENCRYPT_MODE,
        SecretKeyFactory.getInstance(algorithm).generateSecret(new PBEKeySpec(PASSWORD)),
        new PBEParameterSpec(new byte[8], 1));
    byte[] parameters = cipher.getParameters().getEncoded();
    return DerValue.encode(
        SEQUENCE,
        DerValue.encode(SEQUENCE, HexFormat.of().parseHex(oid), parameters),
        DerValue.encode(OCTET_STRING, cipher.doFinal(key)));
  }

  @Override
  public void run(byte[] input) {
    CredentialFile file = new CredentialFile("file", ByteBuffer.wrap(input), null);
    Problems problems = new Problems("TLS");
    CredentialException.collect("key", problems, () -> file.privateKey(PASSWORD));
    CredentialException.collect("certificate", problems, file::certificates);
  }
}
