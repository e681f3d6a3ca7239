package io.bowline.raft.grpc.internal.tls;

import com.google.common.base.Ascii;
import io.bowline.raft.grpc.Caller;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.model.internal.Problems;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/// Determines a certificate's identity from its subject alternative names. The identity is its
/// single name of the form `bowline://CLUSTER/ROLE/NAME`. If it has no `bowline://` name, the
/// user's rules translate its other URI and DNS names. No name is looked up in DNS. Immutable.
public final class IdentityMapper {
  private static final String IDENTITY_FORMAT =
      "bowline://CLUSTER/node/ID, bowline://CLUSTER/client/NAME or bowline://CLUSTER/admin/NAME";
  private static final Pattern IDENTITY =
      Pattern.compile("bowline://([\\w.-]{1,63})/(node|client|admin)/([\\w.-]{1,63})");

  // The type codes of subject alternative names (RFC 5280 §4.2.1.6).
  private static final int DNS_NAME = 2;
  private static final int URI_NAME = 6;

  /// The text of an identity, and whether a DNS label supplied part of it.
  private record Candidate(String text, boolean ignoresCase) {
    boolean isSameAs(Candidate other) {
      return (ignoresCase || other.ignoresCase)
          ? Ascii.equalsIgnoreCase(text, other.text)
          : text.equals(other.text);
    }
  }

  private record Rule(int nameType, Pattern pattern, String identity) {
    static Rule of(String name, String identity) {
      boolean isUri = name.contains(":");
      int star = name.indexOf('*');
      String regex =
          star < 0
              ? Pattern.quote(name)
              : Pattern.quote(name.substring(0, star))
                  + (isUri ? "([\\w.-]+)" : "([\\w-]+)")
                  + Pattern.quote(name.substring(star + 1));
      return new Rule(
          isUri ? URI_NAME : DNS_NAME,
          Pattern.compile(regex, isUri ? 0 : Pattern.CASE_INSENSITIVE),
          identity);
    }

    Stream<Candidate> apply(X509Certificate certificate) {
      return alternativeNames(certificate, nameType)
          .map(pattern::matcher)
          .filter(Matcher::matches)
          .map(match ->
              match.groupCount() == 0 || !identity.contains("*")
                  ? new Candidate(identity, false)
                  : new Candidate(identity.replace("*", match.group(1)), nameType == DNS_NAME));
    }
  }

  private final List<Rule> rules = new ArrayList<>();

  /// Compiles pairs of a name pattern and an identity. Adds invalid pairs to `problems`.
  public IdentityMapper(List<Map.Entry<String, String>> mappings, Problems problems) {
    for (Map.Entry<String, String> mapping : mappings) {
      String name = mapping.getKey();
      String identity = mapping.getValue();
      problems.unless(
          !name.isEmpty()
              && !name.startsWith("bowline://")
              && name.indexOf('*') == name.lastIndexOf('*'),
          "mapName=%s is invalid: use a DNS name or a URI other than bowline://, with at most one *",
          name);
      problems.unless(
          IDENTITY.matcher(name.contains("*") ? identity.replace("*", "x") : identity).matches(),
          "mapName=%s has the invalid identity %s: use %s, with * only if the name has one",
          name,
          identity,
          IDENTITY_FORMAT);
      rules.add(Rule.of(name, identity));
    }
  }

  /// Returns the certificate's identity, or null if it has none or more than one.
  Certificates.@Nullable Name name(X509Certificate certificate) {
    List<Candidate> found =
        identities(certificate).stream()
            .filter(one -> IDENTITY.matcher(one.text).matches())
            .toList();
    if (found.size() != 1) {
      return null;
    }
    MatchResult name = IDENTITY.matcher(found.getFirst().text).results().findFirst().orElseThrow();
    return new Certificates.Name(
        name.group(1),
        new Caller(Caller.Role.valueOf(name.group(2).toUpperCase(Locale.ROOT)), name.group(3)),
        found.getFirst().ignoresCase);
  }

  /// Whether the certificate has any identity, even a malformed or ambiguous one.
  boolean hasIdentity(X509Certificate certificate) {
    return !identities(certificate).isEmpty();
  }

  /// Explains why [#name] returned null. The text is phrased to follow a subject.
  String missingIdentity(X509Certificate certificate) {
    List<String> names =
        Stream.concat(
                alternativeNames(certificate, URI_NAME), alternativeNames(certificate, DNS_NAME))
            .toList();
    return "needs exactly one alternative name "
        + IDENTITY_FORMAT
        + ", or names that mapName maps to exactly one of these; it has "
        + (names.isEmpty() ? "no URI or DNS name" : NetworkInputChecks.sanitize(names.toString()));
  }

  @SuppressWarnings("MixedMutabilityReturnType") // callers only read the list
  private List<Candidate> identities(X509Certificate certificate) {
    List<Candidate> explicit =
        alternativeNames(certificate, URI_NAME)
            .filter(uri -> uri.startsWith("bowline://"))
            .map(uri -> new Candidate(uri, false))
            .toList();
    if (!explicit.isEmpty()) {
      return explicit;
    }
    List<Candidate> mapped = new ArrayList<>();
    for (Candidate next : rules.stream().flatMap(rule -> rule.apply(certificate)).toList()) {
      if (mapped.stream().noneMatch(next::isSameAs)) {
        mapped.add(next);
      }
    }
    return mapped;
  }

  private static Stream<String> alternativeNames(X509Certificate certificate, int type) {
    try {
      return Stream.ofNullable(certificate.getSubjectAlternativeNames())
          .flatMap(Collection::stream)
          .filter(name -> name.get(0).equals(type))
          .map(name -> String.valueOf(name.get(1)));
    } catch (CertificateParsingException _) {
      return Stream.empty();
    }
  }

  String refusal(X509Certificate certificate, String why) {
    return "the certificate of " + describe(certificate) + ", is refused: " + why;
  }

  /// Describes a certificate for logs. Its names are untrusted, so they are sanitized.
  String describe(X509Certificate certificate) {
    Certificates.Name name = name(certificate);
    return (name == null ? quoted(certificate.getSubjectX500Principal()) : name)
        + ", issued by "
        + quoted(certificate.getIssuerX500Principal())
        + ", valid from "
        + certificate.getNotBefore().toInstant()
        + " to "
        + certificate.getNotAfter().toInstant();
  }

  private static String quoted(X500Principal principal) {
    return "'" + NetworkInputChecks.sanitize(Ascii.truncate(principal.getName(), 100, "…")) + "'";
  }
}
