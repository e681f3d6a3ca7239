package io.bowline.raft.benchmarks.hostile;

/// The kinds of hostile traffic that [Attacker] sends to the benchmark cluster.
enum Attack {
  EXPIRED("expired certificate", "expired", ExpectedResponse.REFUSED),
  OTHER_CLUSTER("certificate of another cluster", "staging", ExpectedResponse.REFUSED),
  OTHER_AUTHORITY("certificate from another CA", "theirs/client/any", ExpectedResponse.REFUSED),
  MANY_ADDRESSES(
      "certificate from another CA, from 65,000 addresses",
      "theirs/client/any",
      ExpectedResponse.REFUSED),
  NO_CERTIFICATE("no certificate", "none", ExpectedResponse.REFUSED),
  OTHER_ID("a node's certificate under another id", "node/n9", ExpectedResponse.REFUSED),
  CLIENT_AS_PEER(
      "client certificate on the peer service", "client/thief", ExpectedResponse.REFUSED),
  PLAINTEXT("plaintext to a port with TLS", "none", ExpectedResponse.REFUSED),
  GARBAGE("garbage", "none", ExpectedResponse.REFUSED),
  REPLAY("replayed TLS handshake and hello", "client/thief", ExpectedResponse.REFUSED),
  CONNECTS("connections that are reset at once", "none", ExpectedResponse.REFUSED),
  SLOW_LORIS("1,000 connections that send a byte a second", "none", ExpectedResponse.REFUSED),
  SILENT_STREAMS("10,000 streams without a hello", "client/thief", ExpectedResponse.REFUSED),
  RESETS("streams that are reset at once", "client/thief", ExpectedResponse.CUT_OFF),
  SETTINGS("flood of SETTINGS frames", "client/thief", ExpectedResponse.CUT_OFF),
  OVERSIZE("messages of 2 GiB", "client/thief", ExpectedResponse.CUT_OFF),
  ABSURD(
      "terms and indexes of 2^63 - 1, with a node certificate",
      "node/n9",
      ExpectedResponse.CUT_OFF),
  HELLOS(
      "hellos for many new groups, with a node certificate", "node/n9", ExpectedResponse.CUT_OFF),
  STREAMS("10,000 streams with a hello, kept open", "client/thief", ExpectedResponse.LOAD),
  SESSIONS("flood of new sessions", "client/thief", ExpectedResponse.LOAD),
  UNFINISHED("messages that never end", "client/thief", ExpectedResponse.LOAD),
  UNREAD("queries whose answers are not read", "client/thief", ExpectedResponse.LOAD),
  TLS_TO_PLAINTEXT("TLS to a port without it", "none", ExpectedResponse.REFUSED);

  /// How the node must respond to the traffic.
  enum ExpectedResponse {
    /// The node never completes the handshake.
    REFUSED,
    /// The node accepts the certificate, then closes the connection.
    CUT_OFF,
    /// The node treats the traffic as ordinary client load, subject to its limits.
    LOAD
  }

  final String description;

  /// Directory of the certificate to present, relative to the cluster's certificate directory.
  final String certificatePath;

  final ExpectedResponse expectedResponse;

  Attack(String description, String certificatePath, ExpectedResponse expectedResponse) {
    this.description = description;
    this.certificatePath = certificatePath;
    this.expectedResponse = expectedResponse;
  }
}
