package io.bowline.raft.examples.bench;

/** The kinds of hostile traffic that {@link Attacker} sends to the benchmark cluster. */
enum Attack {
  EXPIRED("expired certificate", "expired", End.REFUSED),
  OTHER_CLUSTER("certificate of another cluster", "staging", End.REFUSED),
  OTHER_AUTHORITY("certificate from another CA", "theirs/client/any", End.REFUSED),
  MANY_ADDRESSES(
      "certificate from another CA, from 65,000 addresses", "theirs/client/any", End.REFUSED),
  NO_CERTIFICATE("no certificate", "none", End.REFUSED),
  OTHER_ID("a node's certificate under another id", "node/n9", End.REFUSED),
  CLIENT_AS_PEER("client certificate on the peer service", "client/thief", End.REFUSED),
  PLAINTEXT("plaintext to a port with TLS", "none", End.REFUSED),
  GARBAGE("garbage", "none", End.REFUSED),
  REPLAY("replayed TLS handshake and hello", "client/thief", End.REFUSED),
  CONNECTS("connections that are reset at once", "none", End.REFUSED),
  SLOW_LORIS("1,000 connections that send a byte a second", "none", End.REFUSED),
  SILENT_STREAMS("10,000 streams without a hello", "client/thief", End.REFUSED),
  RESETS("streams that are reset at once", "client/thief", End.CUT_OFF),
  SETTINGS("flood of SETTINGS frames", "client/thief", End.CUT_OFF),
  OVERSIZE("messages of 2 GiB", "client/thief", End.CUT_OFF),
  ABSURD("terms and indexes of 2^63 - 1, with a node certificate", "node/n9", End.CUT_OFF),
  HELLOS("hellos for many new groups, with a node certificate", "node/n9", End.CUT_OFF),
  STREAMS("10,000 streams with a hello, kept open", "client/thief", End.LOAD),
  SESSIONS("flood of new sessions", "client/thief", End.LOAD),
  UNFINISHED("messages that never end", "client/thief", End.LOAD),
  UNREAD("queries whose answers are not read", "client/thief", End.LOAD),
  TLS_TO_PLAINTEXT("TLS to a port without it", "none", End.REFUSED);

  /** How the node must respond to the traffic. */
  enum End {
    /** The node never completes the handshake. */
    REFUSED,
    /** The node accepts the certificate, then closes the connection. */
    CUT_OFF,
    /** The node treats the traffic as ordinary client load, subject to its limits. */
    LOAD
  }

  final String text;

  /** Directory of the certificate to present, relative to the cluster's certificate directory. */
  final String holder;

  final End end;

  Attack(String text, String holder, End end) {
    this.text = text;
    this.holder = holder;
    this.end = end;
  }
}
