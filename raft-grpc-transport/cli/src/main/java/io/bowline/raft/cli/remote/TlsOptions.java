package io.bowline.raft.cli.remote;

import io.bowline.raft.grpc.Tls;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/// The options that choose between TLS and plaintext, and locate keys and certificates. Options
/// take precedence over environment variables. Passwords come only from the environment, because
/// other users of the machine can read a command line.
final class TlsOptions {
  @Option(
      names = "--plaintext",
      scope = ScopeType.INHERIT,
      description =
          "Connect without TLS. Default: $$BOWLINE_PLAINTEXT (true or false), unless TLS files are given.")
  boolean plaintext;

  @Option(
      names = "--tls",
      scope = ScopeType.INHERIT,
      paramLabel = "DIR",
      description = "Directory with tls.crt, tls.key and ca.crt. Default: $$BOWLINE_TLS.")
  @Nullable Path directory;

  @Option(
      names = "--cert",
      scope = ScopeType.INHERIT,
      paramLabel = "FILE",
      description = "Admin certificate, optionally with its key. Default: $$BOWLINE_CERT.")
  @Nullable Path certificate;

  @Option(
      names = "--key",
      scope = ScopeType.INHERIT,
      paramLabel = "FILE",
      description = "Private key. Default: $$BOWLINE_KEY. Password: $$BOWLINE_KEY_PASSWORD.")
  @Nullable Path key;

  @Option(
      names = "--ca",
      scope = ScopeType.INHERIT,
      paramLabel = "FILE",
      description = "Trusted CA certificates. Default: $$BOWLINE_CA.")
  @Nullable Path authorities;

  @Option(
      names = "--keystore",
      scope = ScopeType.INHERIT,
      paramLabel = "FILE",
      description =
          "PKCS12 or JKS store, instead of --cert and --key. Default: $$BOWLINE_KEYSTORE. Password: $$BOWLINE_KEYSTORE_PASSWORD.")
  @Nullable Path keyStore;

  @Option(
      names = "--key-alias",
      scope = ScopeType.INHERIT,
      paramLabel = "NAME",
      description = "Entry of the key store. Default: $$BOWLINE_KEY_ALIAS.")
  @Nullable String keyAlias;

  @Option(
      names = "--truststore",
      scope = ScopeType.INHERIT,
      paramLabel = "FILE",
      description =
          "PKCS12 or JKS store, instead of --ca. Default: $$BOWLINE_TRUSTSTORE. Password: $$BOWLINE_TRUSTSTORE_PASSWORD.")
  @Nullable Path trustStore;

  @Option(
      names = "--map-name",
      scope = ScopeType.INHERIT,
      paramLabel = "NAME=IDENTITY",
      description =
          "Map a SPIFFE or DNS name to a bowline:// identity. Repeat it, or use commas. Default: $$BOWLINE_MAP_NAME.")
  @Nullable List<String> nameMappings;

  private final Map<String, String> environment;

  TlsOptions(Map<String, String> environment) {
    this.environment = environment;
  }

  /// Returns the TLS configuration, or empty for plaintext.
  ///
  /// @throws IllegalArgumentException if the settings are incomplete or a file is unusable
  Optional<Tls> resolve() {
    if (plaintext) {
      return Optional.empty();
    }
    applyEnvironment();
    if (Stream.of(directory, certificate, key, keyStore, authorities, trustStore)
        .allMatch(Objects::isNull)) {
      String allowed = variable("BOWLINE_PLAINTEXT").orElse("");
      if (allowed.strip().matches("(?i)true|yes|on|1")) {
        return Optional.empty();
      }
      throw new IllegalArgumentException(
          "pass either --tls DIR with an admin certificate or --plaintext, or set BOWLINE_TLS or "
              + "BOWLINE_PLAINTEXT=true"
              + (allowed.isEmpty() ? "" : " (it is '" + allowed + "')"));
    }
    Tls.Builder builder = Tls.builder();
    addIdentity(builder);
    addTrust(builder);
    addNameMappings(builder);
    try {
      return Optional.of(builder.build());
    } catch (IllegalArgumentException e) {
      // The builder's messages name its own methods as the remedy.
      throw new IllegalArgumentException(
          String.valueOf(e.getMessage())
              .replace("keyPassword", "BOWLINE_KEY_PASSWORD")
              .replace("keyAlias", "--key-alias")
              .replace("mapName", "--map-name"),
          e);
    }
  }

  /// An option also overrides the variables of its alternatives, such as another kind of key.
  private void applyEnvironment() {
    if (directory != null) {
      return;
    }
    directory = path("BOWLINE_TLS");
    if (certificate == null && keyStore == null) {
      certificate = path("BOWLINE_CERT");
      keyStore = path("BOWLINE_KEYSTORE");
    }
    if (key == null && keyStore == null) {
      key = path("BOWLINE_KEY");
    }
    if (authorities == null && trustStore == null) {
      authorities = path("BOWLINE_CA");
      trustStore = path("BOWLINE_TRUSTSTORE");
    }
  }

  private void addIdentity(Tls.Builder builder) {
    if (keyStore != null) {
      if (certificate != null || key != null) {
        throw new IllegalArgumentException("give either --keystore or --cert and --key, not both");
      }
      builder.keyStore(keyStore, password("BOWLINE_KEYSTORE_PASSWORD"));
      Optional.ofNullable(keyAlias)
          .or(() -> variable("BOWLINE_KEY_ALIAS"))
          .ifPresent(builder::keyAlias);
    } else if (certificate != null) {
      builder.certificate(certificate).key(key == null ? certificate : key);
    } else if (directory != null) {
      builder.certificate(directory.resolve("tls.crt"));
      builder.key(key == null ? directory.resolve("tls.key") : key);
    } else {
      throw new IllegalArgumentException("no admin certificate: pass --tls, --cert or --keystore");
    }
    exactVariable("BOWLINE_KEY_PASSWORD").map(String::toCharArray).ifPresent(builder::keyPassword);
  }

  private void addTrust(Tls.Builder builder) {
    if (trustStore != null && authorities != null) {
      throw new IllegalArgumentException("give either --truststore or --ca, not both");
    } else if (trustStore != null) {
      builder.trustStore(trustStore, password("BOWLINE_TRUSTSTORE_PASSWORD"));
    } else if (authorities != null) {
      builder.authorities(authorities);
    } else if (directory != null) {
      builder.authorities(directory.resolve("ca.crt"));
    } else {
      throw new IllegalArgumentException("no trusted CA: pass --tls, --ca or --truststore");
    }
  }

  private void addNameMappings(Tls.Builder builder) {
    String all =
        nameMappings == null
            ? variable("BOWLINE_MAP_NAME").orElse("")
            : String.join(",", nameMappings);
    for (String mapping : all.split(",", -1)) {
      int separator = mapping.lastIndexOf('=');
      if (separator >= 0) {
        builder.mapName(
            mapping.substring(0, separator).strip(), mapping.substring(separator + 1).strip());
      } else if (!mapping.isBlank()) {
        throw new IllegalArgumentException(
            "--map-name '"
                + mapping
                + "': write NAME=IDENTITY, such as *.example.org=bowline://shop/node/*");
      }
    }
  }

  /// Ignores surrounding whitespace, such as the CR that a sourced Windows file leaves.
  private Optional<String> variable(String name) {
    return exactVariable(name).map(String::strip).filter(value -> !value.isEmpty());
  }

  private Optional<String> exactVariable(String name) {
    return Optional.ofNullable(environment.get(name)).filter(value -> !value.isEmpty());
  }

  private @Nullable Path path(String name) {
    return variable(name).map(Path::of).orElse(null);
  }

  private char[] password(String name) {
    return exactVariable(name).orElse("").toCharArray();
  }
}
