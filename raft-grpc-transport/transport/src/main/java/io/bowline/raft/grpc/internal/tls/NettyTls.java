package io.bowline.raft.grpc.internal.tls;

import io.grpc.ChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextChannelCredentials;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.grpc.netty.shaded.io.netty.handler.ssl.JdkSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.security.SecureRandom;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/// Adapts a [TlsContext] to gRPC. Uses Netty directly, because the `io.grpc` API cannot require TLS
/// 1.3 or select the JDK provider.
final class NettyTls {
  private static final List<String> CIPHERS =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  private NettyTls() {}

  static ChannelCredentials channelCredentials(TlsContext tls) {
    return NettySslContextChannelCredentials.create(context(tls));
  }

  /// Creates a server engine. If tokens are accepted, the client certificate is optional.
  static SSLEngine newServerEngine(TlsContext tls, boolean acceptsTokens) {
    SSLEngine engine = tls.sslContext().createSSLEngine();
    SSLParameters wanted =
        new SSLParameters(CIPHERS.toArray(String[]::new), new String[] {"TLSv1.3"});
    wanted.setApplicationProtocols(new String[] {"h2"});
    if (acceptsTokens) {
      wanted.setWantClientAuth(true);
    } else {
      wanted.setNeedClientAuth(true);
    }
    engine.setUseClientMode(false);
    engine.setSSLParameters(wanted);
    return engine;
  }

  // This deprecated API is the only way to give Netty a custom SSLContext.
  @SuppressWarnings("deprecation")
  private static SslContext context(TlsContext tls) {
    ApplicationProtocolConfig http2 =
        new ApplicationProtocolConfig(
            ApplicationProtocolConfig.Protocol.ALPN,
            ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
            ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
            "h2");
    SSLContext newest =
        new SSLContext(new ReloadingContextSpi(tls), tls.sslContext().getProvider(), "TLSv1.3") {};
    return new JdkSslContext(
        newest,
        true,
        CIPHERS,
        IdentityCipherSuiteFilter.INSTANCE,
        http2,
        ClientAuth.NONE,
        new String[] {"TLSv1.3"},
        false);
  }

  /// Delegates to the latest credentials, so that a new connection uses the current files and never
  /// resumes a session from older ones.
  private static final class ReloadingContextSpi extends SSLContextSpi {
    private final TlsContext tls;

    ReloadingContextSpi(TlsContext tls) {
      this.tls = tls;
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {
      throw new UnsupportedOperationException(
          "init is not supported, because this SSLContext is initialized by its TlsContext");
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
      return tls.sslContext().createSSLEngine();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
      return tls.sslContext().createSSLEngine(host, port);
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
      return tls.sslContext().getSocketFactory();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
      return tls.sslContext().getServerSocketFactory();
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
      return tls.sslContext().getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
      return tls.sslContext().getClientSessionContext();
    }
  }
}
