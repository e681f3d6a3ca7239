package io.bowline.raft.storage.directory.legacy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.DirectoryLock;
import io.bowline.raft.storage.group.GroupStorageProvider;
import io.bowline.raft.storage.group.IdentityFile;
import io.bowline.raft.storage.group.TermVoteFile;
import io.bowline.raft.storage.group.TermVoteSlot;
import io.bowline.raft.storage.log.LegacyLog;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The verified data directory of a stopped node in the old format version 1, as written by commit
/// 0dfb439. Reading it needs no write permission and leaves even the lock file unchanged.
///
/// @param identity the replica that owns the directory; its initial member list is still current,
///   because version 1 had no membership changes
public record LegacyDirectory(Path path, Identity identity, LegacyLog log) {
  private static final int NAMES_OFFSET = 48;
  private static final int MEMBERSHIP_OFFSET = NAMES_OFFSET + 3 * FieldCodec.NAME_BYTES;
  private static final int BALLOT_DURABLE_BLOCK_OFFSET = 48;

  public static LegacyDirectory read(Path path) throws IOException {
    Path file = path.resolve(IdentityFile.NAME);
    if (!Files.isRegularFile(file)) {
      throw new StorageException(path + " has no identity file: give a member's data directory");
    }
    DirectoryLock.requireNotHeld(path);
    ByteBuffer in = readFile(file, IdentityFile.MAX_BYTES);
    if (!IdentityFile.isVersion1(in)) {
      throw new StorageException(
          file
              + " is not an intact identity of format version 1. Later versions need no migration");
    }
    Identity identity;
    try {
      identity = decodeIdentity(in);
    } catch (IllegalArgumentException | BufferUnderflowException e) {
      throw malformed(path, "its identity", e);
    }
    LegacyLog log =
        new LegacyLog(path.resolve(GroupStorageProvider.LOG), identity, durableBlock(path));
    return new LegacyDirectory(path, identity, log);
  }

  private static Identity decodeIdentity(ByteBuffer in) {
    NodeId node = NodeId.of(FieldCodec.name(in, NAMES_OFFSET + 2 * FieldCodec.NAME_BYTES));
    Membership members = decodeMembership(in.position(MEMBERSHIP_OFFSET));
    if (members.member(node) == null) {
      throw new IllegalArgumentException("the initial members do not include " + node);
    }
    return Identity.begun(
        ClusterId.of(FieldCodec.name(in, NAMES_OFFSET)),
        GroupId.of(FieldCodec.name(in, NAMES_OFFSET + FieldCodec.NAME_BYTES)),
        node,
        new Incarnation(in.getLong(24), in.getLong(32)),
        members,
        Founding.FRESH,
        0);
  }

  /// Reports data that cannot be decoded although its checksum is valid.
  public static StorageException malformed(Path path, String part, RuntimeException cause) {
    return new StorageException(
        path
            + " is corrupt: "
            + part
            + " is malformed. Migrate from the directories of the other members",
        cause);
  }

  /// Reads the log and returns its last membership, which records the unique replica ID
  /// (incarnation) that each voter must have.
  public Membership lastMembership() throws IOException {
    Membership[] last = {identity.list()};
    log.forEach(entry -> {
      if (entry.type() == EntryType.MEMBERSHIP) {
        try {
          last[0] = decodeMembership(entry.payload());
        } catch (IllegalArgumentException | BufferUnderflowException e) {
          throw malformed(path, "entry " + entry.id(), e);
        }
      }
    });
    return last[0];
  }

  private static long durableBlock(Path directory) throws IOException {
    long durable = -1;
    for (String name : List.of(TermVoteFile.NAME, TermVoteFile.COPY)) {
      Path file = directory.resolve(name);
      if (!Files.exists(file)) {
        continue;
      }
      ByteBuffer slots = readFile(file, 2 * TermVoteSlot.BLOCK_BYTES);
      for (int at = 0; at < slots.limit(); at += TermVoteSlot.BLOCK_BYTES) {
        ByteBuffer slot = slots.position(at).slice().order(ByteOrder.LITTLE_ENDIAN);
        if (TermVoteSlot.isIntact(slot)) {
          durable = Math.max(durable, slot.getLong(BALLOT_DURABLE_BLOCK_OFFSET));
        }
      }
    }
    if (durable < 0) {
      throw new StorageException(
          directory
              + " has no intact ballot (the stored term and vote). Migrate from the "
              + "directories of the other members");
    }
    return durable;
  }

  private static Membership decodeMembership(ByteBuffer in) {
    in.getShort(); // Skip the format field, which is always 1.
    int count = in.getShort();
    GroupSettings settings =
        new GroupSettings(
            in.getLong(),
            in.getInt(),
            in.getInt(),
            GroupSettings.DEFAULT_REPLY_BYTES,
            in.getLong(),
            in.getInt(),
            1);
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      NodeId id = NodeId.of(readText(in, Byte.toUnsignedInt(in.get())));
      String address = readText(in, Short.toUnsignedInt(in.getShort()));
      boolean named = in.get() == 1;
      Incarnation incarnation = new Incarnation(in.getLong(), in.getLong());
      Member.Role role = Member.Role.of(in.get());
      members.add(
          new Member(
              id,
              named ? incarnation : null,
              address,
              role,
              in.getInt(),
              in.getInt(),
              1,
              List.of()));
    }
    return new Membership(members, settings);
  }

  private static String readText(ByteBuffer in, int length) {
    byte[] bytes = new byte[length];
    in.get(bytes);
    return new String(bytes, UTF_8);
  }

  private static ByteBuffer readFile(Path file, int maxBytes) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return ByteBuffer.wrap(in.readNBytes(maxBytes)).order(ByteOrder.LITTLE_ENDIAN);
    }
  }
}
