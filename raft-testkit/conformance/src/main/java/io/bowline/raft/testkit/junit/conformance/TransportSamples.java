package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.TraceContext;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.ReplicaState;
import java.util.ArrayList;
import java.util.List;

/// Valid samples of everything that a transport carries.
///
/// The values expose the usual mistakes of an encoder. Numbers need more than 32 bits, and differ
/// within a record. Each flag is both set and clear, and each optional field both present and
/// absent. `TransportSamplesTest` fails when a release adds a kind or a field without a sample.
final class TransportSamples {
  static final GroupId OTHER_GROUP = GroupId.of("other");

  private static final GroupId GROUP = TransportTestHost.GROUP;
  private static final long TERM = wide(90);
  private static final int STREAM = 70_000;
  private static final EntryId LAST = new EntryId(wide(40), wide(80));
  private static final SnapshotId SNAPSHOT = new SnapshotId(-wide(21), wide(22));
  private static final FoundingId FOUNDING = new FoundingId(-wide(23), wide(24));
  private static final long TIMEOUT_NANOS = 60_000_000_000L;

  private TransportSamples() {}

  /// Returns a reply that reports nothing about its sender, and grants no lease.
  static Message.HeartbeatReply heartbeatReply(
      NodeId from, long term, int replication, long round) {
    return new Message.HeartbeatReply(from, term, replication, round, 0, false, 0, false);
  }

  /// Returns the Raft messages that travel on the sender's outgoing streams.
  static List<Message> peerRequests(NodeId from) {
    EntryBatch entries =
        EntryBatch.builder(new EntryId(LAST.index() + 1, LAST.term()), 1, 3, wide(70))
            .add(EntryType.COMMAND, new byte[] {1, 2, 3})
            .build();
    Payload fullChunk = bytes(Message.MAX_CHUNK_BYTES);
    return List.of(
        new Message.PreVote(from, TERM, LAST),
        new Message.RequestVote(from, TERM, LAST, true),
        new Message.RequestVote(from, TERM, LAST, false),
        new Message.AppendEntries(from, TERM, STREAM, LAST, entries, wide(1)),
        new Message.AppendEntries(from, TERM, STREAM, LAST, EntryBatch.EMPTY, wide(1)),
        new Message.SnapshotChunk(from, TERM, STREAM, SNAPSHOT, LAST, wide(3), wide(1), bytes(9)),
        new Message.SnapshotChunk(from, TERM, STREAM, SNAPSHOT, LAST, wide(3), wide(2), fullChunk),
        new Message.Heartbeat(from, TERM, STREAM, wide(1), wide(2), wide(3)),
        new Message.TimeoutNow(from, TERM),
        new Message.Release(from, TERM),
        new Message.ReadIndex(from, TERM, wide(1)),
        new Message.Quiesce(from, TERM, STREAM, wide(1), wide(2)));
  }

  /// Returns the Raft messages that travel back on the streams that the receiver opened.
  static List<Message> peerReplies(NodeId from) {
    List<TermRun> runs =
        List.of(new TermRun(wide(9), wide(2) + 1, wide(3)), new TermRun(wide(8), wide(1), wide(2)));
    return List.of(
        new Message.PreVoteReply(from, TERM, true),
        new Message.PreVoteReply(from, TERM, false),
        new Message.VoteReply(from, TERM, true),
        new Message.VoteReply(from, TERM, false),
        new Message.AppendReply(from, TERM, STREAM, true, wide(4), wide(5), List.of()),
        new Message.AppendReply(from, TERM, STREAM, false, wide(4), wide(5), runs),
        new Message.SnapshotReply(from, TERM, STREAM, SNAPSHOT, wide(1), wide(2)),
        new Message.StateLostReply(from, TERM, STREAM, wide(1)),
        new Message.HeartbeatReply(from, TERM, STREAM, wide(1), wide(2), true, wide(3), false),
        new Message.HeartbeatReply(from, TERM, STREAM, wide(1), wide(2), false, wide(3), true),
        new Message.ReleaseReply(from, TERM),
        new Message.ReadIndexReply(from, TERM, wide(1), wide(2)),
        new Message.QuiesceReply(from, TERM, wide(1)));
  }

  /// Returns the message as a transport delivers it that omits the two optional fields.
  static Message withoutOptionalFields(Message message) {
    if (message instanceof Message.SnapshotReply m) {
      return new Message.SnapshotReply(m.from(), m.term(), m.replication(), m.id(), m.offset(), 0);
    }
    if (message instanceof Message.HeartbeatReply m) {
      return new Message.HeartbeatReply(
          m.from(),
          m.term(),
          m.replication(),
          m.round(),
          m.applied(),
          m.full(),
          m.promisedNanos(),
          false);
    }
    return message;
  }

  /// Returns several handshakes on one stream, each with its messages in the protocol's order.
  static List<HandshakeMessage> handshakes() {
    Incarnation directory = new Incarnation(-wide(11), wide(12));
    Membership record = Membership.parse("n1=127.0.0.1:7101").naming(NodeId.of("n1"), directory);
    List<HandshakeMessage> messages = new ArrayList<>();
    long number = wide(1);
    for (Founding founding :
        List.of(
            Founding.FRESH,
            Founding.JOINING,
            Founding.rejoining(record),
            Founding.written(record),
            Founding.complete(record))) {
      BootId start = new BootId(wide(13), -wide(14));
      ReplicaState self = new ReplicaState(directory, start, founding, -wide(15), 3, 7, "a:1");
      boolean named = founding.isComplete();
      BootId remembered = founding.mayHaveLog() ? new BootId(wide(16), -wide(17)) : null;
      number++;
      messages.add(new HandshakeMessage.Hello(GROUP, number, self, named));
      messages.add(new HandshakeMessage.Answer(GROUP, number, self, named, remembered));
      messages.add(new HandshakeMessage.Confirm(GROUP, number, remembered));
    }
    messages.add(new HandshakeMessage.Confirmed(GROUP, number));
    messages.add(new HandshakeMessage.TooOld(GROUP, number, 3, 7));
    messages.add(new HandshakeMessage.Removed(GROUP, number, directory, wide(18)));
    return messages;
  }

  /// Returns one batch of requests, in which the group and the session change.
  static List<ClientRequest> clientRequests() {
    SessionKey key = new SessionKey(-wide(31), wide(32));
    SessionHeader session = new SessionHeader(wide(33), key, wide(35), wide(34));
    SessionHeader other = new SessionHeader(36, new SessionKey(37, 38), 40, 39);
    TraceContext trace = new TraceContext(-wide(41), wide(42), -wide(43));
    List<ClientRequest> requests =
        new ArrayList<>(
            List.of(
                new ClientRequest.Greet(wide(1), GROUP, TIMEOUT_NANOS, FOUNDING),
                new ClientRequest.Greet(wide(2), OTHER_GROUP, TIMEOUT_NANOS, null),
                new ClientRequest.OpenSession(wide(3), GROUP, TIMEOUT_NANOS, key),
                new ClientRequest.Command(wide(4), GROUP, TIMEOUT_NANOS, session, bytes(9), trace),
                new ClientRequest.Command(
                    wide(5), OTHER_GROUP, TIMEOUT_NANOS, other, bytes(70_000)),
                new ClientRequest.CloseSession(wide(6), GROUP, TIMEOUT_NANOS, session)));
    for (ReadMode mode :
        List.of(
            ReadMode.linearizable(),
            ReadMode.lease(),
            ReadMode.anyMember(),
            new ReadMode.AtLeast(FOUNDING, wide(44)),
            new ReadMode.AtMostOld(wide(45)))) {
      long id = wide(requests.size() + 1);
      requests.add(new ClientRequest.Query(id, GROUP, TIMEOUT_NANOS, bytes(9), mode));
    }
    return requests;
  }

  /// Returns replies with distinct IDs, among them one for each kind of refusal.
  static List<ClientReply> clientReplies() {
    List<ClientReply> replies =
        new ArrayList<>(
            List.of(
                new ClientReply.Founded(wide(1), FOUNDING, 70_000),
                new ClientReply.Members(FOUNDING, wide(51), List.of("a:1", "b:2")),
                new ClientReply.Done(wide(2), wide(52), bytes(70_000)),
                new ClientReply.Unknown(wide(3), "the leader changed"),
                new ClientReply.Unknown(
                    wide(99), ClientReply.Unknown.OVERSIZED_REPLY_PREFIX + 7, true),
                new ClientReply.Refused(wide(4), new Refusal.NotLeader(), NodeId.of("n2"), "b:2")));
    for (Refusal refusal :
        List.of(
            new Refusal.Overloaded("maxPending", wide(53), wide(54)),
            new Refusal.NotLeader(),
            new Refusal.Overwritten(),
            new Refusal.DiskFull("disk full"),
            new Refusal.TimedOut("timed out"),
            new Refusal.NotYet(wide(56), wide(55)),
            new Refusal.Unconfirmed("unconfirmed"),
            new Refusal.SessionExpired(wide(57)),
            new Refusal.NotFounded("not bootstrapped"),
            new Refusal.Closed("closed"),
            new Refusal.NotServed("not served"),
            new Refusal.OtherFounding(FOUNDING, new FoundingId(wide(58), -wide(59))),
            new Refusal.Invalid("invalid key 'caf\u00e9'"))) {
      replies.add(new ClientReply.Refused(wide(replies.size()), refusal, null, null));
    }
    return replies;
  }

  /// Returns a number that grows with `n` and does not fit into an int.
  private static long wide(int n) {
    return ((long) n << 33) + n;
  }

  private static Payload bytes(int length) {
    return Payload.of(TestEntries.payload(length, 1, length));
  }
}
