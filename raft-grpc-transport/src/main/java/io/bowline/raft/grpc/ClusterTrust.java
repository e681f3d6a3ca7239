package io.bowline.raft.grpc;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Judges the other side's certificate in a handshake: an authority vouches for it, and it names
 * somebody of this cluster. That name takes the place of the host's, which proves no membership.
 */
final class ClusterTrust extends X509ExtendedTrustManager {
  private final X509TrustManager authorities;
  private final String cluster;
  private final Consumer<String> refused;

  /** {@code refused} hears each reason. */
  ClusterTrust(List<X509Certificate> trusted, String cluster, Consumer<String> refused)
      throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    for (int i = 0; i < trusted.size(); i++) {
      store.setCertificateEntry("authority " + i, trusted.get(i));
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    this.authorities = (X509TrustManager) factory.getTrustManagers()[0];
    this.cluster = cluster;
    this.refused = refused;
  }

  private void check(X509Certificate[] chain, String kind, boolean wasDialled)
      throws CertificateException {
    String why = Certificates.untimely(chain[0], Instant.now());
    why = why == null ? unvouched(chain, kind, wasDialled) : why;
    why = why == null ? misnamed(Certificates.name(chain[0]), wasDialled) : why;
    if (why != null) {
      String sentence = Certificates.refusal(chain[0], why);
      refused.accept(sentence);
      throw new CertificateException(sentence);
    }
  }

  private @Nullable String unvouched(X509Certificate[] chain, String kind, boolean wasDialled) {
    try {
      if (wasDialled) {
        authorities.checkServerTrusted(chain, kind);
      } else {
        authorities.checkClientTrusted(chain, kind);
      }
      return null;
    } catch (CertificateException e) {
      return "no authority here vouches for it (" + Bounds.text(Throwables.getRootCause(e)) + ")";
    }
  }

  private @Nullable String misnamed(Certificates.@Nullable Name name, boolean wasDialled) {
    if (name == null) {
      return "it needs exactly one alternative name " + Certificates.FORM;
    }
    if (!name.cluster().equals(cluster)) {
      return "this is cluster '" + cluster + "'";
    }
    return wasDialled && name.caller().role() != Caller.Role.NODE ? "only a node may answer" : null;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String kind) throws CertificateException {
    check(chain, kind, false);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String kind, Socket socket)
      throws CertificateException {
    check(chain, kind, false);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String kind, SSLEngine engine)
      throws CertificateException {
    check(chain, kind, false);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String kind) throws CertificateException {
    check(chain, kind, true);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String kind, Socket socket)
      throws CertificateException {
    check(chain, kind, true);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String kind, SSLEngine engine)
      throws CertificateException {
    check(chain, kind, true);
  }

  /** None: who dials shall show what it has, and be told what is wrong with it. */
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
