package io.bowline.raft.examples.bench;

/** The things that an {@link Attacker} tries, again and again. */
enum Attack {
  EXPIRED("a certificate that has expired", "expired", End.REFUSED),
  OTHER_CLUSTER("one of another cluster", "staging", End.REFUSED),
  OTHER_AUTHORITY("one of another authority", "theirs/client/any", End.REFUSED),
  MANY_ADDRESSES("the same from 65,000 addresses", "theirs/client/any", End.REFUSED),
  NO_CERTIFICATE("no certificate", "none", End.REFUSED),
  OTHER_ID("a node's certificate under another id", "node/n9", End.REFUSED),
  CLIENT_AS_PEER("a client's certificate on the service of peers", "client/thief", End.REFUSED),
  PLAINTEXT("plaintext to a port with TLS", "none", End.REFUSED),
  GARBAGE("garbage", "none", End.REFUSED),
  REPLAY("a handshake and a hello that were overheard", "client/thief", End.REFUSED),
  CONNECTS("connections that are reset at once", "none", End.REFUSED),
  SLOW_LORIS("1,000 connections that send a byte a second", "none", End.REFUSED),
  SILENT_STREAMS("10,000 streams without a hello", "client/thief", End.REFUSED),
  RESETS("streams that are reset at once", "client/thief", End.CUT_OFF),
  SETTINGS("frames of settings", "client/thief", End.CUT_OFF),
  OVERSIZE("messages of 2 GiB", "client/thief", End.CUT_OFF),
  ABSURD("terms and indexes of 2^63 - 1, by a node's certificate", "node/n9", End.CUT_OFF),
  HELLOS("hellos for ever new groups, by the same", "node/n9", End.CUT_OFF),
  STREAMS("10,000 streams with a hello, kept open", "client/thief", End.LOAD),
  SESSIONS("openings of sessions", "client/thief", End.LOAD),
  UNFINISHED("messages that never end", "client/thief", End.LOAD),
  UNREAD("queries whose answers are not read", "client/thief", End.LOAD),
  TLS_TO_PLAINTEXT("TLS to a port without it", "none", End.REFUSED);

  /** The end that a node must put to it. */
  enum End {
    /** It never hears a hello. */
    REFUSED,
    /** It is let in by its certificate, and loses its connection. */
    CUT_OFF,
    /** It is let in, and does what a client may, within its bounds. */
    LOAD
  }

  final String text;

  /** The place of its certificate among those of the cluster. */
  final String holder;

  final End end;

  Attack(String text, String holder, End end) {
    this.text = text;
    this.holder = holder;
    this.end = end;
  }
}
