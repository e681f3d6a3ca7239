package io.bowline.raft.examples.plugins.sqlite;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.Identity;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// The tables for everything but the log: the replica's identity, its term and vote, and the boot
/// IDs of its peers. The caller provides the transaction and the locking.
final class MetadataTables {
  private final Database database;

  MetadataTables(Database database) {
    this.database = database;
  }

  void create(Identity identity) throws StorageException {
    database.execute(
        """
        CREATE TABLE identity(cluster TEXT, raft_group TEXT, node TEXT, incarnation TEXT,
          members BLOB, bootstrap_state TEXT, bootstrap_record BLOB,
          boot_counter INTEGER, boot_nonces TEXT, joined INTEGER, fence TEXT)\
        """);
    database.execute("CREATE TABLE ballot(term INTEGER, node TEXT, incarnation TEXT)");
    database.execute("CREATE TABLE peers(incarnation TEXT UNIQUE, counter INTEGER, nonce INTEGER)");
    save(identity);
    save(Ballot.NONE);
  }

  /// Omits earlier incarnations and forced recoveries, which only the offline commands add.
  void save(Identity identity) throws StorageException {
    Membership record = identity.founding().record();
    database.execute("DELETE FROM identity");
    database.execute(
        "INSERT INTO identity VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
        identity.cluster().value(),
        identity.group().value(),
        identity.node().value(),
        identity.incarnation().toString(),
        identity.list().encode(),
        identity.founding().state().name(),
        record == null ? null : record.encode(),
        identity.starts().counter(),
        identity.starts().nonces().stream().map(String::valueOf).collect(Collectors.joining(",")),
        identity.past().joined(),
        identity.fence());
  }

  Identity identity() throws StorageException {
    return database.query("SELECT * FROM identity", MetadataTables::readIdentity);
  }

  private static Identity readIdentity(ResultSet row) throws SQLException {
    byte[] record = row.getBytes("bootstrap_record");
    List<Long> nonces =
        Arrays.stream(row.getString("boot_nonces").split(",")).map(Long::valueOf).toList();
    return new Identity(
        ClusterId.of(row.getString("cluster")),
        GroupId.of(row.getString("raft_group")),
        NodeId.of(row.getString("node")),
        Incarnation.parse(row.getString("incarnation")),
        List.of(),
        Membership.decode(ByteBuffer.wrap(row.getBytes("members"))),
        new Founding(
            Founding.State.valueOf(row.getString("bootstrap_state")),
            record == null ? null : Membership.decode(ByteBuffer.wrap(record))),
        new Identity.Starts(row.getLong("boot_counter"), nonces),
        new Identity.Past(row.getBoolean("joined"), List.of()),
        row.getString("fence"));
  }

  void save(Ballot ballot) throws StorageException {
    Peer vote = ballot.votedFor();
    database.execute("DELETE FROM ballot");
    database.execute(
        "INSERT INTO ballot VALUES(?, ?, ?)",
        ballot.term(),
        vote == null ? null : vote.id().value(),
        vote == null ? null : vote.incarnation().toString());
  }

  Ballot ballot() throws StorageException {
    return database.query("SELECT * FROM ballot", MetadataTables::readBallot);
  }

  private static Ballot readBallot(ResultSet row) throws SQLException {
    String node = row.getString("node");
    Peer vote =
        node == null
            ? null
            : new Peer(NodeId.of(node), Incarnation.parse(row.getString("incarnation")));
    return new Ballot(row.getLong("term"), vote);
  }

  /// Replaces the peer's row with a new one, which gets the highest row ID.
  void savePeer(Incarnation peer, BootId bootId) throws StorageException {
    database.execute(
        "REPLACE INTO peers VALUES(?, ?, ?)", peer.toString(), bootId.counter(), bootId.nonce());
  }

  void deletePeer(Incarnation peer) throws StorageException {
    database.execute("DELETE FROM peers WHERE incarnation = ?", peer.toString());
  }

  /// Returns the boot IDs, starting with the least recently saved.
  Map<Incarnation, BootId> peers() throws StorageException {
    return database.query(
        "SELECT incarnation, counter, nonce FROM peers ORDER BY rowid",
        rows -> {
          Map<Incarnation, BootId> peers = new LinkedHashMap<>();
          while (rows.next()) {
            BootId bootId = new BootId(rows.getLong(2), rows.getLong(3));
            peers.put(Incarnation.parse(rows.getString(1)), bootId);
          }
          return peers;
        });
  }
}
